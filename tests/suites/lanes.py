"""Runs commands for the runner: with a limit, and beside the tests at a priority that doesn't disturb them."""

import contextlib
import math
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import IO

KILL_AFTER_S = 30  # after the interrupt, which lets pytest take its processes down with it
WEAKEST_NICE = 19

interrupted = threading.Event()


class Stopped(Exception):
    """A command took too long, or the whole run was interrupted."""


class Lane:
    """Runs one command at a time. As long as nobody waits for the lane, its commands have no limit, and get only
    the processor time that is left over."""

    def __init__(self) -> None:
        self.deadline = math.inf
        self.limit_s = 0.0
        self.processor_s = 0.0  # of all its commands, with their children

    def hurry(self, limit_s: float) -> None:
        self.limit_s = limit_s
        self.deadline = time.monotonic() + limit_s

    def relax(self) -> None:
        self.deadline = math.inf

    def is_idle(self) -> bool:
        return self.deadline == math.inf

    def call(self, command: Sequence[str], variables: Mapping[str, str] = {}, log: IO[bytes] | None = None) -> int:
        """Returns the exit status. Without a log, the output is ours."""
        if interrupted.is_set():
            raise Stopped("interrupted")
        is_weak = self.is_idle()
        process = subprocess.Popen(
            ["chrt", "--idle", "0", *command] if is_weak else command, env=os.environ | dict(variables),
            stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=is_weak,
            process_group=None if is_weak else 0)
        nice = 0
        while not self.has_ended(process):
            if interrupted.is_set() or time.monotonic() > self.deadline:
                self.stop(process)
                raise Stopped("interrupted" if interrupted.is_set() else f"took more than {self.limit_s:.0f} s")
            wanted = WEAKEST_NICE if self.is_idle() else 0
            if is_weak and nice != wanted and set_nice_of_session(process.pid, wanted):
                nice = wanted
            time.sleep(0.05)
        return process.returncode

    def has_ended(self, process: subprocess.Popen[bytes]) -> bool:
        pid, status, usage = os.wait4(process.pid, os.WNOHANG)
        if pid != 0:
            process.returncode = os.waitstatus_to_exitcode(status)
            self.processor_s += usage.ru_utime + usage.ru_stime
        return pid != 0

    def stop(self, process: subprocess.Popen[bytes]) -> None:
        os.killpg(process.pid, signal.SIGINT)
        end = time.monotonic() + KILL_AFTER_S
        while not self.has_ended(process):
            if time.monotonic() > end:
                os.killpg(process.pid, signal.SIGKILL)
            time.sleep(0.05)
        # A shell's background jobs ignore the interrupt.
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGTERM)


def set_nice_of_session(pid: int, nice: int) -> bool:
    """Linux may share the processor among sessions first (autogroup), so a weak process needs a weak session too."""
    try:
        Path(f"/proc/{pid}/autogroup").write_text(str(nice))
    except OSError:
        return False
    return True


class Job:
    """Work that a thread does ahead of time, in its lane."""

    def __init__(self, lane: Lane, work: Callable[[], None]) -> None:
        self.lane = lane
        self.work = work
        self.done = threading.Event()
        self.error: Exception | None = None

    def run(self) -> None:
        try:
            self.work()
        except Exception as error:  # raised again by wait(), in the thread that needs the result
            self.error = error
        self.lane.relax()
        self.done.set()

    def wait(self) -> None:
        self.done.wait()
        if self.error is not None:
            raise self.error

    def finish(self, limit_s: float) -> None:
        """Waits, while the job's lane has the usual priority and a limit."""
        if not self.done.is_set():
            self.lane.hurry(limit_s)
            self.done.wait()
            self.lane.relax()
        self.wait()


def begin(jobs: Sequence[Job]) -> threading.Thread:
    """Runs the jobs one after the other."""
    def run() -> None:
        for job in jobs:
            job.run()

    thread = threading.Thread(target=run)
    thread.start()
    return thread
