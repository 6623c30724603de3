# Values for the chart deploy/helm/noctua. The same file serves all nodes but for `node` and `region`.

image:
  # A registry in the node's own region: the node must be able to start while another region is down.
  repository: 111122223333.dkr.ecr.us-east-1.amazonaws.com/noctua

config:
  cluster: nocturnal-prod   # the group's name, as in `noctuactl pki init`
  node: n1                  # this node's name, one of `peers`
  region: us-east-1         # where this node stands, as the spec names it
  # Names that you point to the load balancer of each cluster's Service noctua-peers.
  peers:
    n1: n1.noctua.example.com:7600
    n2: n2.noctua.example.com:7600
    n3: n3.noctua.example.com:7600
  # Hosts in regions where no service runs.
  control: [sts.eu-central-1.amazonaws.com:443, sts.ca-central-1.amazonaws.com:443]

# IRSA. Leave this out for Pod Identity.
serviceAccount:
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/noctua
