"""Nodes load renewed certificates by themselves, and take the files of cert-manager's Secrets."""

import os
import shutil
import signal
import socket
import ssl
import tempfile
from pathlib import Path

import cert_manager
import noctua
import pytest


def mount(directory, files):
    """Writes the files as the kubelet does: into a new folder, to which it then turns the link ..data."""
    directory.mkdir(exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix="..", dir=directory))
    for name, content in files.items():
        (folder / name).write_bytes(content)
        (folder / name).chmod(0o440)
    (directory / "..new").symlink_to(folder.name)
    (directory / "..new").rename(directory / "..data")
    for name in files:
        if not (directory / name).is_symlink():
            (directory / name).symlink_to(f"..data/{name}")
    for name in os.listdir(directory):
        if not name.startswith("..") and name not in files:
            (directory / name).unlink()


def presents(group, node, pem):
    """Whether a new connection to the node gets this certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(group.user("alice") / "ca.pem")
    context.load_cert_chain(group.user("alice") / "user.pem", group.user("alice") / "user.key")
    with socket.create_connection(("127.0.0.1", node.api_port), 10) as plain, context.wrap_socket(plain) as secure:
        return secure.getpeercert(binary_form=True) == ssl.PEM_cert_to_DER_cert(pem.decode())


def concerns(group):
    return [row["text"] for row in group.ask("status")["concerns"] if row["word"] == "certificate files"]


def logged_causes(node):
    return [line["why"] for line in node.logged("certificates_not_used")]


def refuses(group, node, cause):
    """The node has logged the cause, and `status` shows it."""
    noctua.wait_until(lambda: any(cause in text and f"of {node.name} " in text for text in concerns(group)), 20, cause)
    noctua.wait_until(lambda: any(cause in why for why in logged_causes(node)), 20, f"{node.name} logs: {cause}")


def takes(group, node, pem):
    noctua.wait_until(lambda: presents(group, node, pem), 20, f"{node.name} presents its new certificate")


@pytest.mark.slow
@pytest.mark.sanitizers
def test_renewals_good_and_bad(bare_group, tmp_path):
    """The three nodes go through their cases side by side."""
    group, pki = bare_group, bare_group.directory / "pki"
    n1, n2, n3 = group.nodes.values()
    tls1, tls2, tls3 = (node.directory / "tls" for node in (n1, n2, n3))
    old = {node: (node.directory / "tls" / "node.pem").read_bytes() for node in (n1, n2, n3)}
    crl = {"crl.pem": (pki / "crl.pem").read_bytes()}
    group.wait_for_level()

    # A person has copied only one file. Secrets have another node's certificate, and an expired one.
    group.pki("issue", "node", "n1", "--out", str(tmp_path / "n1"))
    shutil.copy(tmp_path / "n1" / "node.pem", tls1)
    for tls in (tls2, tls3):
        shutil.rmtree(tls)
    mount(tls2, cert_manager.secret(pki, "test/node/n3") | crl)
    mount(tls3, cert_manager.secret(pki, "test/node/n3", noctua.at_offset("-100d")) | crl)
    refuses(group, n1, "node.key doesn't belong to node.pem")
    refuses(group, n2, "is of node n3, not n2")
    refuses(group, n3, "expired at")
    assert all(presents(group, node, pem) for node, pem in old.items())
    shown = noctua.wait_until(lambda: "certificate files" in (text := n1.get("/status")[1]) and text, 20, "/status")
    assert "node.key" not in shown

    # The copy ends. A Secret lacks the revocation list. A certificate becomes valid only in a while.
    shutil.copy(tmp_path / "n1" / "node.key", tls1)
    without_crl = cert_manager.secret(pki, "test/node/n2")
    mount(tls2, without_crl)
    early = cert_manager.secret(pki, "test/node/n3", noctua.at_offset("+1h"))
    mount(tls3, early | crl)
    takes(group, n1, (tls1 / "node.pem").read_bytes())
    refuses(group, n2, "crl.pem is missing")
    refuses(group, n3, "not valid yet")
    assert presents(group, n2, old[n2]) and presents(group, n3, old[n3])

    # Both sets of names are there. A reload overrules the node's doubt. A good Secret follows the bad ones.
    (tls1 / "tls.crt").write_bytes(cert_manager.secret(pki, "test/node/n1")["tls.crt"])
    n2.process.signal(signal.SIGHUP)
    good = cert_manager.secret(pki, "test/node/n3", noctua.at_offset("+3s"))
    mount(tls3, good | crl)
    refuses(group, n1, "tls.crt differs from node.pem")
    assert presents(group, n1, (tls1 / "node.pem").read_bytes())
    (tls1 / "tls.crt").unlink()
    takes(group, n2, without_crl["tls.crt"])
    takes(group, n3, good["tls.crt"])
    noctua.wait_until(lambda: not concerns(group), 20, "status is calm again")
    for causes in map(logged_causes, (n1, n2, n3)):
        assert all(cause != following for cause, following in zip(causes, causes[1:])), "each is logged once"

    # The links between the nodes use the new certificates too.
    n1.terminate()
    for name in ("n2", "n3"):
        (tmp_path / "old.pem").write_bytes(old[group.nodes[name]])
        group.pki("revoke", str(tmp_path / "old.pem"))
    shutil.copy(pki / "crl.pem", tls1)
    n1.start()
    group.wait_for_everybody()


def test_what_cert_manager_issues(tmp_path):
    group = noctua.Group(tmp_path, None).make()
    node, pki = group.nodes["n1"], tmp_path / "pki"

    def complaint(issuer=pki, **changes):
        shutil.rmtree(node.directory / "tls")
        mount(node.directory / "tls", cert_manager.secret(issuer, "test/node/n1", **changes))
        done = node.daemon("--check-config")
        return done.stderr if done.returncode != 0 else None

    assert complaint() is None
    assert complaint(privateKey=None, commonName=None) is None
    assert "extendedKeyUsage" in complaint(usages=None)

    # The issuer is an intermediate CA.
    below = tmp_path / "intermediate"
    below.mkdir()
    new_ca = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc"]
    (below / "root.pem").write_bytes(root := cert_manager.openssl(*new_ca, "-subj", "/CN=root", "-keyout",
                                                                  below / "root.key"))
    (below / "ca.pem").write_bytes(cert_manager.openssl(*new_ca, "-subj", "/CN=issuer", "-keyout", below / "ca.key",
                                                        "-CA", below / "root.pem", "-CAkey", below / "root.key") + root)
    assert complaint(below) is None


def test_noctuactl_takes_a_secret(bare_group):
    group = bare_group
    mount(group.user("bob"), cert_manager.secret(group.directory / "pki", "test/user/bob?role=viewer",
                                                 usages=["digital signature", "client auth"]))
    assert group.ask("version", user="bob")["cluster"] == "test"
    # In a node's pod, the default directory has the node's certificate.
    mount(group.user("pod"), cert_manager.secret(group.directory / "pki", "test/node/n1"))
    assert list(group.ask("version", user="pod")) == ["client_version"]
