# What Noctua may do in a cluster: read and change the number of replicas in one namespace.
# Change the names that are marked, then run it once for each cluster and namespace of a service:
#
#   kubectl apply -f rbac.yaml
#
# Test it: kubectl auth can-i patch deployments/nocturnal-app -n nocturnal --as-group noctua --as noctua
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: noctua
  namespace: nocturnal          # the service's namespace
rules:
  - apiGroups: [apps]
    resources: [deployments]    # or statefulsets
    # Kubernetes has no smaller right than `patch` that covers the number and an annotation, and
    # `patch` covers the whole object. So name the objects that the spec names.
    resourceNames: [nocturnal-app]
    verbs: [get, patch]
  # Autoscalers are found by listing them; a rule with names can't allow that.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [list]
  # Only where an autoscaler scales the service:
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    resourceNames: [nocturnal-app] # the autoscaler's own name
    verbs: [patch]
  # `noctuactl ready` tells whether a quota has room for a raise.
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: noctua
  namespace: nocturnal          # the service's namespace
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: noctua
subjects:
  # Nodes outside the cluster. On EKS an access entry puts their IAM role into this group:
  #   aws eks create-access-entry --cluster-name nocturnal --kubernetes-groups noctua \
  #       --principal-arn arn:aws:iam::111122223333:role/noctua
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: noctua
  # Nodes that run in the cluster (`cluster: in-cluster`):
  - kind: ServiceAccount
    name: noctua
    namespace: noctua           # where Noctua's pods run
