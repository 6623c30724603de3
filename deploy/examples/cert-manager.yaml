# Lets cert-manager issue and renew the certificate of one node. Apply this file in the node's cluster, in place of
# creating the Secret noctua-tls yourself. The node loads each renewed certificate without a restart.
#
# All nodes and users must trust the same CA, so the issuers of all clusters need that CA. Whoever can request a
# certificate from them can become an admin of the group: use a CA that serves nothing else.

# This issuer needs the CA's key in the cluster. An issuer that keeps the key elsewhere, such as Vault, works too
# if it grants the URI and the usages below, and writes the root CA to ca.crt. ACME issuers don't.
#
#   kubectl -n noctua create secret tls noctua-ca --cert=pki/ca.pem --key=pki/ca.key
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: noctua, namespace: noctua}
spec:
  ca: {secretName: noctua-ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: noctua, namespace: noctua}
spec:
  # cert-manager writes no revocation list. To revoke certificates, add the key crl.pem to this Secret yourself.
  # If the Secret still has node.pem, the node uses that file: delete it.
  secretName: noctua-tls
  issuerRef: {name: noctua}
  commonName: n1
  # The group's name and the node's name. No DNS name is needed.
  uris: ["noctua://nocturnal-prod/node/n1"]
  # A node needs both kinds of auth, which cert-manager doesn't request by default.
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  # The alarm `certificate` fires 7 days before the end, so renew earlier than that.
  duration: 2160h
  renewBefore: 720h
