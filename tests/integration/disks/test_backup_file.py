"""`noctuactl backup` takes the leader's state through any node, and a failure never costs an earlier backup."""

import hashlib
import stat
import subprocess

import noctua


def is_whole(data):
    return data.startswith(b"noctua backup\n") and hashlib.sha256(data[:-32]).digest() == data[-32:]


def refused(group, path, status, words, *arguments, **options):
    done = group.ctl("backup", path, *arguments, check=False, **options)
    assert done.returncode == status and words in done.stderr, done


def test_backups(bare_group, tmp_path):
    group, folder = bare_group, tmp_path / "backups"
    folder.mkdir()
    file = folder / "test.backup"
    refused(group, file, 3, "no spec, so there is nothing to back up")
    for revision in "ab":  # together larger than one reply
        group.apply_spec(group.spec_text() + 2000 * f"# {100 * revision}\n")
    group.pki("issue", "user", "cron", "--role", "viewer", "--out", str(group.user("cron")))
    follower = group.followers()[0]

    group.ctl("veto", "nocturnal", "--reason", "the very last command")
    no_umask = ["sh", "-c", 'umask 0; exec "$@"', "-"]
    told = group.ask("backup", file, user="cron", nodes=[follower.name], wrapper=no_umask)
    good = file.read_bytes()
    assert is_whole(good) and b"the very last command" in good and told["size_bytes"] == len(good) > 400_000
    assert stat.S_IMODE(file.stat().st_mode) == 0o600

    command = [noctua.NOCTUACTL, "--endpoints", follower.api, "--tls", group.user("cron"), "backup", "-"]
    assert is_whole(subprocess.run(command, capture_output=True, check=True, timeout=60).stdout)
    with open("/dev/full", "wb") as full:
        assert subprocess.run(command, stdout=full, stderr=subprocess.DEVNULL, check=False, timeout=60).returncode == 1
    refused(group, "-", 2, "leave out -o", "-o", "json")

    refused(group, group.directory / "spec.yaml", 2, "exists, and isn't a backup")
    refused(group, folder, 2, "isn't a regular file")
    refused(group, folder / "nowhere" / "x", 1, "No such file or directory")
    refused(group, file, 1, "File too large", wrapper=["prlimit", "--fsize=1000"])
    other = good[:64] + b"prod" + good[68:-32]
    (tmp_path / "other").write_bytes(other + hashlib.sha256(other).digest())
    refused(group, tmp_path / "other", 2, "a backup of the group prod, not of test")
    assert file.read_bytes() == good and list(folder.iterdir()) == [file]

    (tmp_path / "link").symlink_to(file)
    group.ctl("veto", "nocturnal", "--reason", "a still later one")
    group.ctl("backup", tmp_path / "link")
    good = file.read_bytes()
    assert b"a still later one" in good

    leader = group.wait_for_leader()
    for node in group.followers():
        node.kill()
    refused(group, file, 4, "A backup needs a quorum", "--timeout", "1s", nodes=[leader.name])
    assert file.read_bytes() == good
