# The text of install-NAME.sh, and the region that it makes the service's home.

locals {
  regions = distinct([for node in values(var.nodes) : node.region])
  home    = coalesce(var.home, local.regions[0])
  standby = [for region in local.regions : region if region != local.home][0]

  # `noctuactl init` makes the region of its first node home, and the next region the standby.
  nodes_at_home = [for name, node in var.nodes : name if node.region == local.home]
  install_order = distinct(concat(local.nodes_at_home, keys(var.nodes)))

  install_script = templatefile("${path.module}/install.sh.tftpl", {
    group   = var.name
    home    = local.home
    standby = local.standby
    nodes   = join("\n", [for name in local.install_order : "${name},${var.nodes[name].region},${local.addresses[name]}"])
  })
}

output "home" {
  description = "The region that the install script makes the service's home. Once the group runs, only its spec decides that."
  value       = local.home

  # A variable's validation may refer to another variable only from version 1.9 on.
  precondition {
    condition     = contains(local.regions, local.home)
    error_message = "`home` must be one of the nodes' regions: ${join(", ", local.regions)}. If the group already runs, changing `home` moves nothing."
  }
}
