"""The tests' own disks: a crash loses what it should, and can't hit a file system that isn't the test's."""

import os

import disks
import noctua
import pytest


@pytest.fixture
def disk(own_mounts, tmp_path):
    with disks.Disk(tmp_path / "image", tmp_path / "disk") as disk:
        yield disk


def test_each_kind_of_crash_loses_what_it_should(disk):
    for how, left in [("kill", "text"), ("power", None), ("journal", "")]:
        synced, unsynced = disk.place / f"synced-{how}", disk.place / how
        synced.write_text("text")
        disk.sync()
        unsynced.write_text("text")
        disks.crash(how, [], [disk])
        assert synced.read_text() == "text"
        assert (unsynced.read_text() if unsynced.exists() else None) == left


def test_a_disk_that_is_not_mounted_is_not_shut_down(disk):
    """The inner disk's mount point is on the outer disk, so even a broken check harms only this test."""
    with disks.Disk(disk.place / "image", disk.place / "inner", size_mib=8) as inner:
        inner.unmount()
        with pytest.raises(RuntimeError, match="is not on its loop device"):
            inner.shut_down()
        inner.device = disk.device
        with pytest.raises(RuntimeError, match=f"is on {disk.image}, not on"):
            inner.shut_down()
        inner.mount()


def test_the_stopper_stops_a_process_after_its_nth_step(tmp_path):
    watched = tmp_path / "watched"
    stopper = disks.Stopper(tmp_path / "stopper", watched)
    script = (f"import os; os.mkdir('{tmp_path}/other'); os.mkdir('{watched}'); os.mkdir('{watched}/routes');"
              f"os.fsync(os.open('{watched}/a', os.O_CREAT)); os.rename('{watched}/a', '{watched}/b');"
              f"os.unlink('{watched}/b')")
    process = noctua.Process("steps", ["/usr/bin/python3", "-c", script], tmp_path / "log", stopper.environment)
    stopper.arm(3)
    process.start()
    try:
        noctua.wait_until(stopper.has_stopped, 20, "the process stops")
    finally:
        disks.crash("kill", [process], [])
    assert stopper.steps() == ["mkdir .", "fsync ./a", "rename ./b"]
    assert sorted(os.listdir(watched)) == ["b", "routes"]
