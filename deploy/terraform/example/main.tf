# A group of three in an empty AWS account: docs/topics/aws.md. Edit the values in `locals`.
#
# Keep needs.json and the spec in version control with this configuration.

locals {
  name           = "nocturnal"
  operators      = ["198.51.100.7/32"] # the public addresses of your workstations
  ssh_public_key = file("~/.ssh/id_ed25519.pub")
  debian         = 13 # the release that you built the package on, for amd64

  # The region in which your service runs now. The first other node is in its standby, and the last is the witness.
  home = "us-east-1"

  # Before you remove a node, apply `protected = false` for it.
  nodes = {
    n1 = { region = "us-east-1" }
    n2 = { region = "us-west-2" }
    n3 = { region = "eu-west-1" }
  }

  # For a region in which your account lacks the zone "a", such as { us-west-1 = "us-west-1b" }.
  zones = {}
}

variable "dead_region" {
  description = "A region that doesn't answer. Use it with -refresh=false."
  type        = string
  default     = ""
}

variable "discard" {
  description = "Lifts the protection of all machines, before `destroy`."
  type        = bool
  default     = false
}

terraform {
  # Give this configuration a state of its own, stored outside the active region.
  # backend "s3" {
  #   region = "eu-west-1"
  #   bucket = "YOUR-BUCKET"
  #   key    = "noctua.tfstate"
  # }

  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}

# Each resource names its own region. The provider only asks this one for the account's number.
provider "aws" {
  region = sort(local.live_regions)[0]

  # By default, the provider tries a dead region 25 times, with pauses of up to five minutes.
  max_retries = var.dead_region == "" ? null : 4
}

data "aws_ami" "debian" {
  for_each    = local.live_regions
  region      = each.key
  owners      = ["136693071363"] # Debian
  most_recent = true

  filter {
    name   = "name"
    values = ["debian-${local.debian}-amd64-*"]
  }
}

module "noctua" {
  source         = "./.."
  name           = local.name
  home           = local.home
  operators      = local.operators
  ssh_public_key = local.ssh_public_key
  discard        = var.discard
  needs          = file("${path.module}/needs.json")

  nodes = {
    for name, node in local.nodes : name => merge(node, {
      vpc_id = aws_vpc.this[node.region].id
      # Taking the subnet from here makes the machine depend on its route. A refused `destroy` then keeps the route.
      subnet_id = aws_route_table_association.this[node.region].subnet_id
      ami       = node.region == var.dead_region ? "unknown" : data.aws_ami.debian[node.region].id
    })
  }
}

output "home" {
  value = module.noctua.home
}

output "addresses" {
  value = module.noctua.addresses
}

output "private_addresses" {
  value = module.noctua.private_addresses
}

output "role_arn" {
  value = module.noctua.role_arn
}
