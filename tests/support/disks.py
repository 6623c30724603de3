"""File systems of their own for nodes, crashes of a node's machine, and a stop at a chosen step on the disk.

SIGKILL leaves the page cache, and so finds no missing sync. A Disk is an image on a loop device, whose file system
can be shut down without writing anything more. That keeps every write that has reached the device: it tears no
sector, and loses no cache of a real disk. All of this needs root; tests ask for the fixture `own_mounts`.
"""

import contextlib
import ctypes
import fcntl
import functools
import os
import signal
import struct
import subprocess
import tempfile
from pathlib import Path

from noctua import BUILD, wait_until

CLONE_NEWNS = 0x20000
LOOP_MAJOR = 7
FS_IOC_SHUTDOWN = 0x8004587D
# How a machine crashes, and the flag for FS_IOC_SHUTDOWN.
CRASHES = {
    "kill": None,  # only the processes end; the page cache survives
    "power": 2,  # everything that wasn't synced is lost
    "journal": 1,  # the power fails just after a commit of the journal: names survive, unsynced contents don't
}
SIZES_MIB = {"ext4": 128, "xfs": 320}


def run(*command):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{command}: {done.stderr}"


@functools.cache
def why_no_mounts():
    """Gives the calling thread and its later children mounts of their own, which vanish with them whatever becomes of
    a test. Returns None if disks can be made, or else the reason."""
    if os.geteuid() != 0:
        return "mounting a file system needs root"
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        return f"no mount namespace can be made here: {os.strerror(ctypes.get_errno())}"
    try:
        run("mount", "--make-rslave", "/")
        with tempfile.TemporaryDirectory() as folder, Disk(f"{folder}/image", f"{folder}/disk", size_mib=8):
            return None
    except (AssertionError, FileNotFoundError) as error:
        return f"no file system can be mounted here: {error}"


class Disk:
    """A new file system in the file `image`, mounted at `place` until the end of a `with` block."""

    def __init__(self, image, place, kind="ext4", size_mib=None):
        self.image, self.place, self.kind = Path(image).resolve(), Path(place), kind
        with open(self.image, "wb") as file:
            file.truncate((size_mib or SIZES_MIB[kind]) << 20)
        run(f"mkfs.{kind}", "-q", *(["-b", "4096", "-m", "0"] if kind == "ext4" else []), self.image)
        self.place.mkdir(parents=True, exist_ok=True)
        self.mount()
        self.place.chmod(0o700)
        self.sync()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.unmount()
        self.image.unlink()

    def mount(self):
        run("mount", "-t", self.kind, "-o", "loop", self.image, self.place)
        self.device = self.place.stat().st_dev

    def unmount(self):
        """A killed process may hold its files for a moment longer."""
        wait_until(lambda: subprocess.run(["umount", self.place], capture_output=True, check=False).returncode == 0,
                   20, f"{self.place} is unmounted")

    def sync(self):
        run("sync", "--file-system", self.place)

    @contextlib.contextmanager
    def descriptor(self):
        """Shutting down and freezing hit whichever file system a descriptor is on, which could be the machine's own.
        So this refuses a descriptor that isn't on the loop device of this image."""
        fd = os.open(self.place, os.O_RDONLY | os.O_DIRECTORY)
        try:
            device = os.fstat(fd).st_dev
            if device != self.device or os.major(device) != LOOP_MAJOR:
                raise RuntimeError(f"{self.place} is not on its loop device")
            backing = Path(f"/sys/dev/block/{LOOP_MAJOR}:{os.minor(device)}/loop/backing_file").read_text().strip()
            if backing != str(self.image):
                raise RuntimeError(f"{self.place} is on {backing}, not on {self.image}")
            yield fd
        finally:
            os.close(fd)

    def shut_down(self, how="power"):
        """Nothing reaches the image after this. Unmount and mount the disk to see what it has kept."""
        with self.descriptor() as fd:
            fcntl.ioctl(fd, FS_IOC_SHUTDOWN, struct.pack("I", CRASHES[how]))

    @contextlib.contextmanager
    def frozen(self):
        """Every write waits until the end of the `with` block."""
        freeze, thaw = 0xC0045877, 0xC0045878
        with self.descriptor() as fd:
            fcntl.ioctl(fd, freeze, 0)
            try:
                yield
            finally:
                fcntl.ioctl(fd, thaw, 0)


def state_of(pid):
    with contextlib.suppress(OSError):
        return Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0]
    return "X"


def has_ended(pid):
    """A zombie's files stay open, and locked, until its last thread has ended too."""
    with contextlib.suppress(OSError):
        return state_of(pid) in "XZ" and len(list(Path(f"/proc/{pid}/task").iterdir())) <= 1
    return True


def signal_family(pid, number):
    """Signals a process and its descendants, and returns their pids."""
    family = [pid]
    for member in family:
        with contextlib.suppress(OSError):
            os.kill(member, number)
            for task in Path(f"/proc/{member}/task").iterdir():
                with contextlib.suppress(OSError):
                    family += map(int, (task / "children").read_text().split())
    return family


def crash(how, processes, disks):
    """Ends these processes (processes.Process) and their descendants at one instant, in one of the ways of CRASHES.
    Afterwards the disks are mounted, and hold what has survived."""
    family = []
    for process in processes:
        if process.running():
            family += signal_family(process.pid, signal.SIGSTOP)
    cut = [] if CRASHES[how] is None else disks
    for disk in cut:
        disk.shut_down(how)
    for pid in reversed(family):
        signal_family(pid, signal.SIGKILL)
    for process in processes:
        process.kill()
    wait_until(lambda: all(map(has_ended, family)), 20, "the processes have ended")
    for disk in cut:
        disk.unmount()
        disk.mount()


class Stopper:
    """Stops a process that has `environment` after its n-th step on the disk below `watched` (stopper.c)."""

    # These files are written all the time, and would make the same number mean another step in each run.
    PERIODIC = r"/(high-water|peer-marks|vote|routes|incidents)"

    def __init__(self, folder, watched):
        self.folder, self.watched, self.last = Path(folder), Path(watched).resolve(), 0
        self.folder.mkdir()
        self.environment = {"LD_PRELOAD": str(BUILD / "tests" / "libstopper.so"), "STOPPER": str(self.folder)}

    def arm(self, n, ignored=PERIODIC, only="."):
        """Counts from now on, also in processes that run already. With n = 0, it only records the steps.
        `ignored` and `only` are POSIX regular expressions that choose the steps."""
        self.disarm()
        self.last = n
        (self.folder / "steps").unlink(missing_ok=True)
        (self.folder / "next").write_text(f"{n}\n{self.watched}\n{only}\n{ignored or '^$'}\n")
        (self.folder / "next").rename(self.folder / "armed")

    def disarm(self):
        (self.folder / "armed").unlink(missing_ok=True)

    def lines(self):
        with contextlib.suppress(FileNotFoundError):
            return [line.split(" ", 1) for line in (self.folder / "steps").read_text().split("\n")[:-1]]
        return []

    def steps(self):
        """The steps since arm(), such as "fsync ./meta.new"."""
        return [step for _, step in self.lines()]

    def has_stopped(self):
        lines = self.lines()
        return 0 < self.last <= len(lines) and state_of(lines[self.last - 1][0]) == "T"
