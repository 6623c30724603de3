output "addresses" {
  description = "Each node's address, for the firewalls of your health checks and databases."
  value       = local.addresses
}

output "private_addresses" {
  description = "Each node's address inside its VPC, which private targets see."
  value       = { for name, interface in aws_network_interface.node : name => interface.private_ip }
}

output "security_groups" {
  description = "Each node's security group."
  value       = { for name, group in aws_security_group.node : name => group.id }
}

output "role_arn" {
  description = "The nodes' IAM role, for trust policies and EKS access entries."
  value       = aws_iam_role.nodes.arn
}
