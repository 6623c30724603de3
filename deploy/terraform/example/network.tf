# A small VPC in each region, with one public subnet.

locals {
  regions      = toset([for node in values(local.nodes) : node.region])
  live_regions = setsubtract(local.regions, [var.dead_region])
}

resource "aws_vpc" "this" {
  for_each   = local.regions
  region     = each.key
  cidr_block = "10.76.0.0/24"
  tags       = { Name = "noctua-${local.name}" }
}

# Left to itself, AWS might choose a zone without the instance type.
resource "aws_subnet" "this" {
  for_each          = local.regions
  region            = each.key
  availability_zone = lookup(local.zones, each.key, "${each.key}a")
  vpc_id            = aws_vpc.this[each.key].id
  cidr_block        = aws_vpc.this[each.key].cidr_block
}

resource "aws_internet_gateway" "this" {
  for_each = local.regions
  region   = each.key
  vpc_id   = aws_vpc.this[each.key].id
}

resource "aws_route_table" "this" {
  for_each = local.regions
  region   = each.key
  vpc_id   = aws_vpc.this[each.key].id

  route {
    cidr_block = "0.0.0.0/0"
    gateway_id = aws_internet_gateway.this[each.key].id
  }
}

resource "aws_route_table_association" "this" {
  for_each       = local.regions
  region         = each.key
  subnet_id      = aws_subnet.this[each.key].id
  route_table_id = aws_route_table.this[each.key].id
}
