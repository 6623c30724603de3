"""The programs of releases, built from git's history: tests of upgrades start from them."""

import fcntl
import hashlib
import inspect
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import noctua
import pytest

# A release of this tree's own feature level is no older version to upgrade from.
ALL = sorted((d for d in (noctua.ROOT / "tests" / "released").glob("[0-9]*")
              if int(d.suffix[1:]) < noctua.FEATURE_LEVEL),
             key=lambda d: [int(n) for n in d.name.split(".")])
FIRST, LAST = ALL[0], ALL[-1]
# For pytest's parametrize. CI has time to build only the last release; the stage `releases` runs the other tests.
EACH = [pytest.param(release, id=release.name, marks=[] if release == LAST else pytest.mark.old_release)
        for release in ALL]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "noctua" / "released"
TARGETS = {"noctuad": "coordinator/main/noctuad", "noctuactl": "client/noctuactl"}


def named(version):
    (release,) = (release for release in ALL if release.stem == version)
    return release


def commit_of(release):
    """Without the sources the test is skipped."""
    commit = (release / "commit").read_text().strip()
    known = subprocess.run(["git", "-C", noctua.ROOT, "cat-file", "-e", f"{commit}^{{commit}}"],
                           capture_output=True, text=True, check=False) if shutil.which("git") else None
    if known is None or known.returncode != 0:
        pytest.skip(f"git has no commit {commit[:7]} (release {release.name}) here: no .git, or a shallow "
                    f"clone (git fetch --unshallow). {known.stderr.strip() if known else 'No git'}")
    return commit


def chart(directory):
    """Unpacks the Helm chart of the last release into a new directory."""
    archive = subprocess.run(["git", "-C", noctua.ROOT, "archive", f"{commit_of(LAST)}:deploy/helm/noctua"],
                             capture_output=True, check=True).stdout
    directory.mkdir()
    subprocess.run(["tar", "-x", "-C", directory], input=archive, check=True)
    return directory


def noctuad(release=LAST):
    return program(release, "noctuad")


def noctuactl(release=LAST):
    return program(release, "noctuactl")


def program(release, name):
    """A release is built once, into a cache that all clones share."""
    is_in_ci = os.environ.get("NOCTUA_TESTS") in ("once", "rest", "real")
    assert release == LAST or not is_in_ci, f"this test builds release {release.name}: mark it `old_release`"
    commit = commit_of(release)
    recipe = [noctua.ROOT / "deploy" / "bootstrap" / "raft", Path("/etc/os-release")]
    digest = hashlib.sha256("".join([inspect.getsource(build), *map(Path.read_text, recipe)]).encode()).hexdigest()
    kept = {each: CACHE / f"{commit[:12]}-{digest[:12]}-{each}" for each in TARGETS}
    copy = noctua.ROOT / "build" / "released" / release.name / name
    for folder in (CACHE, copy.parent):
        folder.mkdir(parents=True, exist_ok=True)
    with open(CACHE / f"{release.name}.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not kept[name].exists():
            with tempfile.TemporaryDirectory(dir=copy.parent) as directory:
                build(commit, Path(directory))
                for each, target in TARGETS.items():
                    copy_whole(Path(directory) / "build" / target, kept[each])
        if not copy.exists():
            copy_whole(kept[name], copy)
    return copy


def copy_whole(source, target):
    """An interrupted run leaves no part of a program under its name."""
    Path(shutil.copy(source, f"{target}.new")).rename(target)


def compiler_of(source):
    """Releases before 0.7.0 were written for Debian's GCC. Later ones choose their compiler."""
    chooser = source / "deploy/bootstrap/compiler"
    if not chooser.exists():
        return "/usr/bin/gcc"
    return subprocess.check_output(["bash", "-c", '. "$0" && compiler_choose', chooser], text=True).strip()


def build(commit, directory):
    """The daemon and the client alone, hardly optimised, with this tree's libraft. `git archive` only reads."""
    source = directory / "source"
    (source / "build").mkdir(parents=True)
    (source / "build" / "deps").symlink_to(noctua.ROOT / "build" / "deps")
    archive = directory / "source.tar"
    # Release 0.3.0 finds libraft by pkg-config. Through a link, since that garbles some paths.
    deps = "${pcfiledir}/source/build/deps"
    (directory / "raft.pc").write_text(
        f"Name: raft\nDescription: C-Raft\nVersion: 0.22.1\nRequires: liblz4 libuv\n"
        f"Cflags: -isystem {deps}/include\nLibs: -L{deps}/lib -lraft\n")
    for step in (
        ["git", "-C", noctua.ROOT, "archive", "-o", archive, commit],
        ["tar", "-xf", archive, "-C", source],
        ["meson", "setup", "--buildtype=plain", "-Db_ndebug=false", "-Dwerror=false",
         f"--pkg-config-path={directory}", directory / "build", source],
        ["ninja", "-C", directory / "build", *TARGETS.values()],
    ):
        done = subprocess.run(step, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              env={**os.environ, "CC": compiler_of(source)}, check=False)
        assert done.returncode == 0, f"{step}: {done.stdout[-3000:]}"
