"""The releases in tests/released, and the programs of the last one, built from git's history."""

import contextlib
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

ALL = sorted((noctua.ROOT / "tests" / "released").glob("[0-9]*"), key=lambda d: [int(n) for n in d.name.split(".")])
# A release of this tree's own feature level is no older version to upgrade from.
LAST = [release for release in ALL if int(release.suffix[1:]) < noctua.FEATURE_LEVEL][-1]
LEVEL = int(LAST.suffix[1:])
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "noctua" / "released"
TARGETS = {"noctuad": "coordinator/main/noctuad", "noctuactl": "client/noctuactl", "noctua-hold": "hold/noctua-hold"}


def named(version):
    (release,) = (release for release in ALL if release.stem == version)
    return release


def last_commit():
    """Without the sources the test is skipped."""
    commit = (LAST / "commit").read_text().strip()
    known = subprocess.run(["git", "-C", noctua.ROOT, "cat-file", "-e", f"{commit}^{{commit}}"],
                           capture_output=True, text=True, check=False) if shutil.which("git") else None
    if known is None or known.returncode != 0:
        pytest.skip(f"git has no commit {commit[:7]} (release {LAST.name}) here: no .git, or a shallow "
                    f"clone (git fetch --unshallow). {known.stderr.strip() if known else 'No git'}")
    return commit


def chart(directory):
    """Unpacks the Helm chart of the last release into a new directory."""
    archive = subprocess.run(["git", "-C", noctua.ROOT, "archive", f"{last_commit()}:deploy/helm/noctua"],
                             capture_output=True, check=True).stdout
    directory.mkdir()
    subprocess.run(["tar", "-x", "-C", directory], input=archive, check=True)
    return directory


def noctuad():
    return program("noctuad")


def noctuactl():
    return program("noctuactl")


def hold():
    return program("noctua-hold")


def program(name):
    """The last release is built once, into a cache that all clones share."""
    commit = last_commit()
    recipe = [noctua.ROOT / "deploy" / "bootstrap" / "raft", Path("/etc/os-release")]
    digest = hashlib.sha256("".join([inspect.getsource(build), *map(Path.read_text, recipe)]).encode()).hexdigest()
    kept = {each: CACHE / f"{commit[:12]}-{digest[:12]}-{each}" for each in TARGETS}
    copy = noctua.ROOT / "build" / "released" / commit[:12] / name
    for folder in (CACHE, copy.parent):
        folder.mkdir(parents=True, exist_ok=True)
    with open(CACHE / f"{LAST.name}.lock", "w", encoding="ascii") as lock:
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


def build(commit, directory):
    """The three programs alone, hardly optimised, with this tree's libraft. `git archive` only reads."""
    source = directory / "source"
    (source / "build").mkdir(parents=True)
    (source / "build" / "deps").symlink_to(noctua.ROOT / "build" / "deps")
    archive = directory / "source.tar"
    subprocess.run(["git", "-C", noctua.ROOT, "archive", "-o", archive, commit], check=True)
    subprocess.run(["tar", "-xf", archive, "-C", source], check=True)
    chooser = source / "deploy" / "bootstrap" / "compiler"
    compiler = subprocess.check_output(["bash", "-c", '. "$0" && compiler_choose', chooser], text=True).strip()
    for step in (
        ["meson", "setup", "--buildtype=plain", "-Db_ndebug=false", "-Dwerror=false", directory / "build", source],
        ["ninja", "-C", directory / "build", *TARGETS.values()],
    ):
        done = subprocess.run(step, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              env={**os.environ, "CC": compiler}, check=False)
        assert done.returncode == 0, f"{step}: {done.stdout[-3000:]}"


if __name__ == "__main__":
    # tests/run builds the programs ahead of time. If the sources are missing, each test says so.
    with contextlib.suppress(pytest.skip.Exception):
        program("noctuad")
