variable "name" {
  description = "The group's name. It can't be changed later."
  type        = string

  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{0,30}$", var.name))
    error_message = "The name must start with a letter, and have at most 31 lowercase letters, digits and hyphens."
  }
}

variable "nodes" {
  description = <<-END
    The nodes, by name. `ami` is a Debian image, and counts only for a new machine.
    Only a machine with `protected = false` can be terminated, and only one entry may say so.
  END
  type = map(object({
    region    = string
    vpc_id    = string
    subnet_id = string
    ami       = string
    protected = optional(bool, true)
  }))

  validation {
    condition     = length(distinct([for node in values(var.nodes) : node.region])) >= 3
    error_message = "The nodes must be in at least three regions. To replace a node, add the new one first."
  }

  validation {
    condition     = length([for node in values(var.nodes) : node if !node.protected]) <= 1
    error_message = "Only one node may have `protected = false`, so that no mistake costs the quorum. Remove one node at a time, or see `discard`."
  }

  validation {
    condition     = alltrue([for name in keys(var.nodes) : can(regex("^[a-z][a-z0-9-]{0,30}$", name))])
    error_message = "A node's name must start with a letter, and have at most 31 lowercase letters, digits and hyphens."
  }

  # The region goes into a shell script. AWS adds partitions with new patterns of names, so only the characters are checked.
  validation {
    condition     = alltrue([for node in values(var.nodes) : can(regex("^[a-z][a-z0-9-]{0,30}$", node.region))])
    error_message = "A node's region must be a name such as us-east-1, with at most 31 lowercase letters, digits and hyphens."
  }
}

variable "home" {
  description = <<-END
    The region in which your service runs now, for the spec that the install script writes. By default, it is the
    region of the node whose name comes first in the alphabet. The standby is the region of the first node elsewhere.
  END
  type        = string
  default     = null

  validation {
    condition     = var.home == null || can(regex("^[a-z][a-z0-9-]{0,30}$", var.home))
    error_message = "`home` must be one of the nodes' regions, such as us-east-1."
  }
}

variable "discard" {
  description = "Lifts the protection of all machines, before `destroy`. Give it only with -var, so that the next apply protects them again."
  type        = bool
  default     = false
}

variable "operators" {
  description = "The IPv4 networks that may use ssh and noctuactl (ports 22 and 7601)."
  type        = set(string)

  validation {
    condition     = length(var.operators) > 0 && alltrue([for network in var.operators : can(cidrnetmask(network))])
    error_message = "List at least one IPv4 network in `operators`, such as 198.51.100.7/32."
  }
}

variable "pollers" {
  description = "The IPv4 networks that may read the HTTP endpoints (port 7602), once `listen.http` is set."
  type        = set(string)
  default     = []

  validation {
    condition     = alltrue([for network in var.pollers : can(cidrnetmask(network))])
    error_message = "List only IPv4 networks in `pollers`, such as 10.0.0.0/16."
  }
}

variable "ssh_public_key" {
  description = "The public key for the user admin. It counts only for a new machine."
  type        = string
  sensitive   = true # so that the error about a private key doesn't print it

  validation {
    condition     = can(regex("^ssh-(ed25519|rsa) [^\\n]+\\s*$", var.ssh_public_key))
    error_message = "`ssh_public_key` must be one public Ed25519 or RSA key, as in id_ed25519.pub."
  }
}

variable "needs" {
  description = "The output of `noctuactl spec needs SPEC -o json`. Until there is a spec, the role has no policy."
  type        = string
  default     = "{\"aws\": []}"
  nullable    = false

  validation {
    condition     = can([for identity in jsondecode(var.needs).aws : [identity.role, identity.policy]])
    error_message = "`needs` must be the output of `noctuactl spec needs SPEC -o json`."
  }

  validation {
    condition = try(alltrue([
      for identity in jsondecode(var.needs).aws : alltrue([
        for policy in try(identity.policies, [identity.policy]) : length(jsonencode(policy)) <= 6144
      ]) if identity.role == null
    ]), true)
    error_message = "A policy in `needs` exceeds IAM's 6,144 characters. Write it again with this version of noctuactl."
  }

  validation {
    condition = try(alltrue([
      for identity in jsondecode(var.needs).aws : length(identity.policies) <= 10 if identity.role == null
    ]), true)
    error_message = "`needs` has more than the 10 policies that IAM attaches to a role. Give some targets a `role` in the spec."
  }
}

variable "public" {
  description = "Whether each node gets an Elastic IP. If not, you provide the routes between the VPCs. It can't be changed later."
  type        = bool
  default     = true
}

variable "instance_type" {
  description = "It counts only for a new machine, because a change would restart all nodes at once."
  type        = string
  default     = "t3.micro"
}
