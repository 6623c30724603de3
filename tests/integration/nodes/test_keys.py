"""Files of certificates and keys that can't be used: the nodes go on, and they say what to do."""

import subprocess

import noctua
import pytest

EAST, WEST, _ = noctua.REGIONS


def openssl(*arguments):
    subprocess.run(["openssl", *[str(a) for a in arguments]], check=True, capture_output=True,
                   timeout=60)


def lock(key, old_form=False):
    """Writes it again with a passphrase: as PKCS#8, or as OpenSSL did before 1.0."""
    form = ["ec", "-in", key, "-aes256"] if old_form else ["pkcs8", "-topk8", "-in", key]
    locked = key.with_suffix(".locked")
    openssl(*form, "-out", locked, "-passout", "pass:secret")
    mode = key.stat().st_mode
    locked.replace(key)
    key.chmod(mode)


def issue(folder):
    """client.pem and client.key; returns the key."""
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
            "-keyout", folder / "client.key", "-out", folder / "client.pem", "-subj", "/CN=client")
    return folder / "client.key"


@pytest.mark.slow
@pytest.mark.parametrize("old_form", [False, True])
def test_a_check_with_a_locked_key(group, tmp_path, old_form):
    key = issue(tmp_path)
    lock(key, old_form)
    url = "https://127.0.0.1:1/"  # nobody listens there: it isn't even asked
    group.apply_spec(group.spec_text().replace("    checks:\n", f"""    checks:
      partner:
        url: {{{EAST}: '{url}', {WEST}: '{url}west'}}
        cert: {tmp_path}/client.pem
        key: {key}
"""))
    worst = noctua.wait_until(lambda: group.votes(EAST).get("worst"), 20, "why")
    assert (worst["check"], worst["code"]) == ("partner", "key_encrypted")
    assert group.votes(EAST)["verdict"] == "unknown"  # not down: it says nothing about the region
    why = f"{key} is encrypted: write it without a passphrase"
    sentence = "check partner on n1, n2, n3: " + why
    noctua.wait_until(lambda: sentence in group.ctl("status", "nocturnal").stdout, 20, "all say it")
    assert sentence in group.ctl("explain", "nocturnal").stdout
    assert sentence in group.ctl("ready", "nocturnal", check=False).stdout
    for node in group.nodes.values():
        told = noctua.wait_until(lambda n=node: n.logged("probe_file")[1:] and
                                 n.logged("probe_file"), 20, "it is logged for each region")
        assert {(e["check"], e["why"]) for e in told} == {("partner", why)}
        assert len(told) <= 2 + (node not in group.followers()), "once a region, and once for the trial of the spec"
    # The spec is in the log: a restart meets it again.
    node = group.followers()[0]
    assert node.terminate() == 0
    node.start()
    noctua.wait_until(lambda: len(node.logged("probe_file")) == 4, 20, "it runs, and says it")


@pytest.mark.slow
def test_files_of_a_check_in_the_secrets_directory(bare_group):
    """Named as the spec has them until they are all there and fit; then the check is made."""
    url = "https://127.0.0.1:1/"
    text = bare_group.spec_text(mode="observe").replace("    checks:\n", f"""    checks:
      partner:
        url: {{{EAST}: '{url}', {WEST}: '{url}west'}}
        ca: ca.pem
        cert: client.pem
        key: client.key
""")
    bare_group.apply_spec(text)

    def expect(words):
        line = f"check partner on n1, n2, n3: {words}"
        noctua.wait_until(lambda: line in bare_group.ctl("status", "nocturnal").stdout, 20, line)
        assert line in bare_group.ctl("explain", "nocturnal").stdout

    expect("ca.pem isn't there (`ca`)")
    folders = [node.directory / "secrets" for node in bare_group.nodes.values()]
    for folder in folders:
        issue(folder).rename(folder / "good.key")
        (folder / "ca.pem").write_bytes((folder / "client.pem").read_bytes())
    expect("client.key isn't there (`key`)")
    for folder in folders:
        openssl("genpkey", "-algorithm", "ed25519", "-out", folder / "client.key")
    expect("client.key doesn't belong to the certificate in `cert`")
    for folder in folders:
        (folder / "good.key").rename(folder / "client.key")
    noctua.wait_until(lambda: (bare_group.votes(EAST).get("worst") or {}).get("code") == "refused",
                      20, "the check is made")


def test_a_secret_in_a_header(bare_group):
    """Read at each probe: named while it isn't there, and sent once it is."""
    bare_group.wait_for_level()
    bare_group.apply_spec(bare_group.spec_text(mode="observe").replace(
        "        expect: 200\n", "        expect: 200\n        headers: {Authorization: file:token}\n"))
    line = "check api on n1, n2, n3: a secret in its `headers` can't be read: event probe_file"
    noctua.wait_until(lambda: line in bare_group.ctl("status", "nocturnal").stdout, 20, line)
    for node in bare_group.nodes.values():
        assert node.wait_for_log("probe_file")[-1]["why"].endswith("secrets/token: No such file or directory")
        (node.directory / "secrets" / "token").write_text("Bearer one\n")
    bare_group.wait_for_health()
    assert "Bearer" not in "".join(n.process.text() for n in bare_group.nodes.values())
    assert "file:token" in bare_group.ctl("spec", "get").stdout


def test_a_replica_set_with_a_locked_key(bare_group):
    for node in bare_group.nodes.values():
        key = issue(node.directory / "secrets")
        lock(key)
        both = key.with_suffix(".pem")
        both.write_text(both.read_text() + key.read_text())
    uri = "mongodb://127.0.0.1:1/?replicaSet=rs0&tls=true&tlsCertificateKeyFile=client.pem"
    bare_group.apply_spec(mode="observe", extra=f"    mongo: {{uri: '{uri}'}}\n")
    noctua.wait_until(lambda: (bare_group.votes(EAST).get("worst") or {}).get("code") ==
                      "key_encrypted", 20, "why")
    assert bare_group.votes(EAST)["verdict"] == "unknown"
    why = "client.pem is encrypted: write it without a passphrase"
    noctua.wait_until(lambda: any(s.endswith(why) for s in bare_group.detail()["concerns"]), 20, "status says why")
    for node in bare_group.nodes.values():
        assert node.wait_for_log("mongo_member")[-1]["why"].endswith(f"secrets/{why}")


def test_a_nodes_own_key(bare_group):
    node = bare_group.followers()[0]
    key = node.directory / "tls" / "node.key"
    good = key.read_bytes()
    lock(key)
    done = node.daemon("--check-config")
    assert done.returncode == 2
    assert f"{key} is encrypted: write it without a passphrase" in done.stderr
    key.write_bytes(good)
