"""Plays cert-manager's CA issuer with openssl, for the Certificate in deploy/examples/cert-manager.yaml.

It follows cert-manager's documentation: the certificate has exactly the requested names and usages, the key is in
the format PKCS#1 or SEC 1, and tls.crt holds the chain without the root, which is in ca.crt."""

import subprocess
import tempfile
from pathlib import Path

import noctua
import yaml

EXAMPLE = noctua.ROOT / "deploy" / "examples" / "cert-manager.yaml"
USAGES = {"digital signature": ("keyUsage", "digitalSignature"), "key encipherment": ("keyUsage", "keyEncipherment"),
          "server auth": ("extendedKeyUsage", "serverAuth"), "client auth": ("extendedKeyUsage", "clientAuth")}
DEFAULTS = {"usages": ["digital signature", "key encipherment"], "privateKey": {"algorithm": "RSA", "size": 2048}}


def openssl(*arguments, wrapper=()):
    done = subprocess.run([*wrapper, "openssl", *map(str, arguments)], capture_output=True, timeout=60, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def secret(pki, holder, wrapper=(), **changes):
    """The Secret's files for a holder such as "prod/node/n1". `pki` has the issuer's ca.key, and ca.pem with its
    chain. `changes` replace keys of the example's spec; None stands for cert-manager's default."""
    [spec] = [item["spec"] for item in yaml.safe_load_all(EXAMPLE.read_text()) if item["kind"] == "Certificate"]
    spec = {**DEFAULTS, **{key: value for key, value in {**spec, **changes}.items() if value is not None}}
    size = spec["privateKey"]["size"]
    key = (openssl("genrsa", "-traditional", size) if spec["privateKey"]["algorithm"] == "RSA" else
           openssl("ecparam", "-genkey", "-noout", "-name", f"P-{size}"))
    extensions = {"basicConstraints": ["critical", "CA:FALSE"],
                  "subjectAltName": [] if "commonName" in spec else ["critical"]}
    extensions["subjectAltName"] += [f"URI:{uri.replace('nocturnal-prod/node/n1', holder)}" for uri in spec["uris"]]
    for extension, value in map(USAGES.get, spec["usages"]):
        extensions.setdefault(extension, []).append(value)
    with tempfile.TemporaryDirectory() as folder:
        (Path(folder) / "key").write_bytes(key)
        leaf = openssl("req", "-new", "-config", "/dev/null", "-key", f"{folder}/key", "-CA", pki / "ca.pem",
                       "-CAkey", pki / "ca.key", "-days", int(spec["duration"].removesuffix("h")) // 24,
                       "-subj", f"/CN={spec['commonName']}" if "commonName" in spec else "/",
                       *(f"-addext={name}={','.join(values)}" for name, values in extensions.items()),
                       wrapper=wrapper)
    end = b"-----END CERTIFICATE-----\n"
    *chain, root = [part + end for part in (pki / "ca.pem").read_bytes().split(end)[:-1]]
    return {"tls.crt": b"".join([leaf, *chain]), "tls.key": key, "ca.crt": root}
