# One node of a group: /etc/noctua/noctuad.yaml. The same file serves all nodes but for `node` and
# `region`. Every key with its default: man noctuad. Check it with: noctuad --check-config

cluster: nocturnal-prod   # the group's name, as in `noctuactl pki init`
node: n1                  # this node's name, one of `peers`
region: us-east-1         # where this node stands, as the spec names it

# Every node of the group, this one as well. The nodes must reach each other's port 7600.
peers:
  n1: n1.noctua.example.com:7600
  n2: n2.noctua.example.com:7600
  n3: n3.noctua.example.com:7600

# In place of `noctuad bootstrap`: make the group when every peer answers that it is empty too.
# first_start: bootstrap

# Hosts in regions where no service runs. A node that reaches fewer than half of them counts as cut
# off, and has no vote.
control: [sts.eu-central-1.amazonaws.com:443, sts.ca-central-1.amazonaws.com:443]

# Who is paged by this node itself, also without a quorum: secrets lie in /etc/noctua/secrets.
# alarm: {pagerduty: "file:pagerduty"}

# Between continents, with round trips of 200 ms:
# raft: {heartbeat: 250ms, election: 3s}
