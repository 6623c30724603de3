# The machines of a Noctua group, with their addresses, firewalls and IAM role: docs/topics/aws.md.
#
# The module never sees a private key or a secret. It writes install-NAME.sh, which sends those by ssh.
#
# It has no data sources. Terraform reads them even with -refresh=false, so one dead region would block every plan.

terraform {
  required_version = ">= 1.6"

  required_providers {
    aws   = { source = "hashicorp/aws", version = "~> 6.46" }
    local = { source = "hashicorp/local", version = "~> 2.9" }
  }
}

locals {
  prefix = "noctua-${var.name}"

  policies = flatten([
    for identity in jsondecode(var.needs).aws : [
      for policy in try(identity.policies, [identity.policy]) : jsonencode(policy)
    ] if identity.role == null
  ])

  addresses = {
    for name in keys(var.nodes) :
    name => var.public ? aws_eip.node[name].public_ip : aws_network_interface.node[name].private_ip
  }
}

# Remembers the first values of two variables. A change of either would cut all links between the nodes at once.
resource "terraform_data" "fixed" {
  input = { name = var.name, public = var.public }

  lifecycle {
    ignore_changes = [input]

    postcondition {
      condition     = self.input.name == var.name && self.input.public == var.public
      error_message = "This group was made with name = \"${self.input.name}\" and public = ${self.input.public}. Restore these values, or make a new group."
    }
  }
}

resource "aws_iam_role" "nodes" {
  name = local.prefix
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })

  depends_on = [terraform_data.fixed]
}

resource "aws_iam_instance_profile" "nodes" {
  name = local.prefix
  role = aws_iam_role.nodes.name
}

resource "aws_iam_policy" "needs" {
  count  = length(local.policies)
  name   = "${local.prefix}-${count.index + 1}"
  policy = local.policies[count.index]
}

resource "aws_iam_role_policy_attachment" "needs" {
  count      = length(local.policies)
  role       = aws_iam_role.nodes.name
  policy_arn = aws_iam_policy.needs[count.index].arn
}

# The addresses are made here and not in ./node, because each node's firewall needs those of all others.
resource "aws_security_group" "node" {
  for_each    = var.nodes
  region      = each.value.region
  vpc_id      = each.value.vpc_id
  name        = "${local.prefix}-${each.key}"
  description = "Noctua node"

  depends_on = [terraform_data.fixed]
}

resource "aws_network_interface" "node" {
  for_each        = var.nodes
  region          = each.value.region
  subnet_id       = each.value.subnet_id
  security_groups = [aws_security_group.node[each.key].id]
  tags            = { Name = "${local.prefix}-${each.key}" }
}

resource "aws_eip" "node" {
  for_each          = { for name, node in var.nodes : name => node if var.public }
  region            = each.value.region
  domain            = "vpc"
  network_interface = aws_network_interface.node[each.key].id
  tags              = { Name = "${local.prefix}-${each.key}" }
}

# Terraform orders the resources of one module instance apart from those of the others. So a rule that can't be
# made in a dead region doesn't hold up a new machine elsewhere.
module "node" {
  source   = "./node"
  for_each = var.nodes

  name              = "${local.prefix}-${each.key}"
  region            = each.value.region
  ami               = each.value.ami
  protected         = each.value.protected && !var.discard
  instance_type     = var.instance_type
  ssh_public_key    = var.ssh_public_key
  instance_profile  = aws_iam_instance_profile.nodes.name
  security_group    = aws_security_group.node[each.key].id
  network_interface = aws_network_interface.node[each.key].id

  ingress = merge(
    { for name, address in local.addresses : "node ${name}" => { port = 7600, from = "${address}/32" } if name != each.key },
    { for network in var.operators : "ssh ${network}" => { port = 22, from = network } },
    { for network in var.operators : "noctuactl ${network}" => { port = 7601, from = network } },
    { for network in var.pollers : "http ${network}" => { port = 7602, from = network } },
  )

  # If AWS refuses to terminate a machine, Terraform keeps everything that the machine depends on.
  depends_on = [aws_eip.node, aws_iam_role_policy_attachment.needs]
}

# The script uses nothing of ./node, so it is also written by an apply that fails in a dead region.
resource "local_file" "install" {
  filename        = "${path.root}/install-${var.name}.sh"
  file_permission = "0755"
  content         = local.install_script
}
