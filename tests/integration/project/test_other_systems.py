"""The build on systems that aren't Debian, and the package on a machine with a past. Each test plays
that system in a folder of its own."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import noctua
import pytest

DEPLOY = noctua.ROOT / "deploy"
pytestmark = pytest.mark.slow


def run(*command, **environment):
    inherited = {name: value for name, value in os.environ.items() if name != "RAFT_SOURCE"}
    return subprocess.run(command, env={**inherited, **{k: str(v) for k, v in environment.items()}},
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
                          timeout=120 * noctua.PATIENCE)


def write(path, text="", mode=0o644):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)


@pytest.fixture
def tree(tmp_path):
    """What the build reads before it comes to the sources."""
    shutil.copytree(DEPLOY / "bootstrap", tmp_path / "tree/deploy/bootstrap")
    for name in ("meson.build", "meson_options.txt"):
        shutil.copy(noctua.ROOT / name, tmp_path / "tree")
    return tmp_path / "tree"


@pytest.fixture
def without_apt(tmp_path):
    """A PATH with this machine's programs, except those of dpkg and apt."""
    folder = tmp_path / "bin"
    folder.mkdir()
    for program in Path("/usr/bin").iterdir():
        if not program.name.startswith(("dpkg", "apt")):
            (folder / program.name).symlink_to(program)
    return folder


def test_without_apt_the_build_goes_on(tree, without_apt):
    done = run(tree / "deploy/bootstrap/install", "build", PATH=without_apt)
    assert (done.returncode, done.stdout) == (0, "")
    done = run(tree / "deploy/bootstrap/raft", PATH=without_apt)
    assert done.returncode == 1 and "RAFT_SOURCE=" in done.stdout and "make image" in done.stdout, done


def test_ubuntu_is_not_told_to_update_for_ever(tree, without_apt):
    write(without_apt / "apt-get", "#!/bin/sh\necho 'Ubuntu|noble|http://127.0.0.1/ubuntu/'\n", 0o755)
    done = run(tree / "deploy/bootstrap/raft", PATH=without_apt)
    assert done.returncode == 1 and "RAFT_SOURCE=" in done.stdout and "make image" in done.stdout, done
    assert "apt-get update" not in done.stdout


@pytest.mark.parametrize("version, words", [(None, "holds no source of libraft"),
                                            ("0.15.0", "libraft 0.15.0 is older than 0.22.1")])
def test_a_wrong_source_of_libraft_is_refused(tree, tmp_path, version, words):
    write(tmp_path / "a folder/configure.ac", f"AC_INIT([raft], [{version}])\n" if version else "")
    done = run(tree / "deploy/bootstrap/raft", RAFT_SOURCE=tmp_path / "a folder")
    assert done.returncode == 1 and words in done.stdout, done


def test_meson_names_everything_that_lacks(tree, tmp_path):
    libraries = {"cmocka": "1.1", "expat": "2.5", "libcares": "1.18.0", "libcurl": "7.81.0", "liblz4": "1.9",
                 "ldns": "1.7.1",
                 "libprotobuf-c": "1.4", "libuv": "1.44", "openssl": "3.0.2", "yaml-0.1": "0.2",
                 "mongoc2": "2.0.0", "bson2": "2.0.0"}
    for name, version in libraries.items():
        write(tmp_path / f"pc/{name}.pc", f"Name: {name}\nDescription:\nVersion: {version}\n")
    write(tree / "build/deps/lib/libraft.a")  # of 0.6.0, which had another recipe
    write(tmp_path / "include/features.h",
          "#include_next <features.h>\n#undef __GLIBC_MINOR__\n#define __GLIBC_MINOR__ 34\n")
    done = run("meson", "setup", tree / "build/mine", tree, PKG_CONFIG_LIBDIR=tmp_path / "pc", PKG_CONFIG_PATH="",
               CC="clang-22", CMAKE="/bin/false", CFLAGS=f"-isystem {tmp_path}/include")
    assert done.returncode == 1 and "make image" in done.stdout, done
    assert re.findall(r"^  (\S.*)", done.stdout.split("ERROR")[-1], re.M) == [
        "jansson is missing", "ldns 1.7.1 is older than 1.8", "libcurl 7.81.0 is older than 7.87",
        "glibc 2.34 is older than 2.36",
        "libraft is not built: add -Draft_source=FOLDER, with the source of libraft 0.22.1"], done.stdout


@pytest.mark.parametrize("versions, named, chosen", [
    ({"gcc": "16.2.0"}, "", "gcc"), ({"gcc": "17"}, "", "gcc"), ({"gcc": "12", "gcc-16": "16"}, "", "gcc-16"),
    ({"gcc": "14"}, "", "clang-22"), ({}, "", "clang-22"), ({"gcc": "16"}, "mine", "mine")])
def test_the_compiler_is_gcc_16_where_there_is_one(tree, tmp_path, versions, named, chosen):
    for name, version in {"clang-22": "22", **versions}.items():
        write(tmp_path / name, f"#!/bin/sh\necho {version}\n", 0o755)
    (tmp_path / "dirname").symlink_to("/usr/bin/dirname")
    done = run("/bin/bash", "-c", '. "$0" && compiler_choose', tree / "deploy/bootstrap/compiler",
               PATH=tmp_path, CC=named)
    assert (done.returncode, done.stdout.removeprefix(f"{tmp_path}/")) == (0, f"{chosen}\n")


def test_a_compiler_may_be_in_a_folder_with_a_blank(tree, tmp_path):
    write(tmp_path / "my tools/gcc", "#!/bin/sh\necho 16\n", 0o755)
    done = run("/bin/bash", "-c", '. "$0" && $(compiler_choose) -dumpversion', tree / "deploy/bootstrap/compiler",
               PATH=f"{tmp_path}/my tools:/usr/bin", CC="")
    assert (done.returncode, done.stdout) == (0, "16\n")


@pytest.fixture
def configure(tree, tmp_path):
    """Runs the script `configure`, and returns the compilers with which meson has set up a build folder so far."""
    for script in ("install", "raft"):
        write(tree / "deploy/bootstrap" / script, "#!/bin/sh\n", 0o755)
    for name in ("own/gcc", "other/gcc"):
        write(tmp_path / name, "#!/bin/sh\necho 16\n", 0o755)
    write(tmp_path / "bin/meson", f'#!/bin/sh\nmkdir "$2"; touch "$2/build.ninja"; echo "$CC" >>{tmp_path}/used\n',
          0o755)

    def configure(kind, path="", named=""):
        done = run(tree / "deploy/bootstrap/configure", kind, PATH=f"{path}{tmp_path}/bin:/usr/bin", CC=named)
        assert done.returncode == 0, done
        return (tmp_path / "used").read_text().replace(f"{tmp_path}/", "").split()

    return configure


def test_a_build_is_kept_when_sudo_drops_its_compiler(configure, tmp_path):
    configure("release", path=f"{tmp_path}/own:")
    assert configure("release") == ["own/gcc"]
    assert configure("release", named=tmp_path / "other/gcc") == ["own/gcc", "other/gcc"]


def test_the_compiler_that_was_named_last_is_kept(configure, tmp_path):
    """The third run has nothing to set up, but its compiler counts for `sudo make install`."""
    configure("release", named=tmp_path / "own/gcc")
    configure("debug", named=tmp_path / "other/gcc")
    configure("release", named=tmp_path / "own/gcc")
    assert configure("release") == ["own/gcc", "other/gcc"]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root installs packages")
@pytest.mark.parametrize("package, words", [("clang-22", "add the archive bookworm-security"),
                                            ("meson", "apt could not install them")])
def test_a_package_that_apt_lacks_is_explained(tree, tmp_path, package, words):
    script = tree / "deploy/bootstrap/install"
    text, count = re.subn(r"^readonly POLICY=.*", f"readonly POLICY={tmp_path}/policy", script.read_text(), flags=re.M)
    assert count == 1, "the test must leave the machine's own policy-rc.d alone"
    script.write_text(text)
    write(tmp_path / "bin/dpkg-query", "#!/bin/sh\n", 0o755)
    write(tmp_path / "bin/apt-get", f"#!/bin/sh\necho 'E: Unable to locate package {package}'; exit 100\n", 0o755)
    done = run(script, "build", PATH=f"{tmp_path}/bin:/usr/bin", CC="")
    assert done.returncode == 1 and words in done.stdout, done


def test_a_libraft_of_an_older_recipe_is_built_again(tree, without_apt):
    script = tree / "deploy/bootstrap/raft"
    recipe = int(re.search(r"^readonly RECIPE=(\d+)", script.read_text(), re.M)[1])
    write(tree / "build/deps/lib/libraft.a")
    write(tree / f"build/deps/lib/recipe-{recipe - 1}")
    done = run(script, PATH=without_apt)
    assert done.returncode == 1 and "RAFT_SOURCE=" in done.stdout, done
    write(tree / f"build/deps/lib/recipe-{recipe}")
    assert run(script, PATH=without_apt).returncode == 0


def test_meson_refuses_an_old_compiler(tree):
    done = run("meson", "setup", tree / "build/mine", tree, CC="/usr/bin/gcc")
    assert done.returncode == 1 and "needs GCC 16 or Clang 22" in done.stdout and "make image" in done.stdout, done


@pytest.mark.parametrize("script", ["debian/build", "image"])
def test_an_unknown_architecture_is_refused(without_apt, script):
    done = run(DEPLOY / script, ARCH="armhf", PATH=without_apt, ENGINE="false")
    assert done.returncode == 2 and "ARCH is 'armhf', but must be amd64 or arm64" in done.stdout, done


@pytest.mark.parametrize("machine, wanted, base_says, status, words", [
    ("aarch64", "", "", 0, "TARGETPLATFORM=linux/arm64 --platform linux/arm64 ."),
    ("aarch64", "arm64", "", 0, "TARGETPLATFORM=linux/arm64 --platform linux/arm64 ."),
    ("x86_64", "aarch64", "arm64", 0,
     "-arm64 --build-arg BASE=mine --build-arg BUILDPLATFORM=linux/amd64 --build-arg TARGETARCH=arm64"),
    ("x86_64", "arm64", "exec /usr/bin/dpkg: exec format error", 1, "qemu-user-static"),
    ("x86_64", "arm64", "amd64", 1, "BASE must exist for both architectures")])
def test_the_image_is_built_for_the_chosen_architecture(tmp_path, machine, wanted, base_says, status, words):
    write(tmp_path / "uname", f"#!/bin/sh\necho {machine}\n", 0o755)
    write(tmp_path / "engine", f'#!/bin/sh\n[ "$1" = run ] && echo "{base_says}" || echo "$@"\n', 0o755)
    done = run(DEPLOY / "image", ARCH=wanted, BASE="mine", IMAGE="", ENGINE="engine",
               PATH=f"{tmp_path}:{os.environ['PATH']}")
    assert done.returncode == status and words in done.stdout, done


def test_the_package_warns_of_an_earlier_make_install(tmp_path):
    def configure():
        done = run("sh", DEPLOY / "debian/postinst", "configure", DPKG_ROOT=tmp_path)
        assert done.returncode == 0, done
        return done.stdout

    assert configure() == ""
    write(tmp_path / "usr/local/sbin/noctuad")
    write(tmp_path / "usr/local/lib/systemd/system/noctuad.service")
    assert "rm /usr/local/sbin/noctuad /usr/local/lib/systemd/system/noctuad.service\n" in configure()


def test_scripts_and_folders_among_the_secrets_keep_their_run_bit(tmp_path):
    """A kubeconfig names a program that gets a token, and certificates in a folder."""
    secrets = tmp_path / "root/etc/noctua/secrets"
    for name, mode in (("kubeconfig", 0o600), ("token.sh", 0o700), ("west/client.key", 0o600)):
        write(secrets / name, mode=mode)
    (secrets / "west").chmod(0o700)
    rules = (DEPLOY / "systemd/noctua.tmpfiles").read_text()
    write(tmp_path / "rules.conf", re.sub(r" +\w+ +(root|noctua)$", " - -", rules, flags=re.M))  # whoever tests
    done = run("systemd-tmpfiles", "--create", f"--root={tmp_path}/root", tmp_path / "rules.conf")
    assert done.returncode == 0, done
    assert {str(p.relative_to(secrets)): p.stat().st_mode & 0o777 for p in secrets.rglob("*")} == {
        "kubeconfig": 0o640, "token.sh": 0o750, "west": 0o750, "west/client.key": 0o640}
