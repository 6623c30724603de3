"""The record of a run: JSON lines with Jepsen's fields.

An operation is a line of the type `invoke`, and the next line of the same `process`. That line's type is `ok` (the
operation happened), `fail` (it did not happen) or `info` (nobody knows). Faults and pages are single lines of the
type `info`. `time` is in nanoseconds since the start of the run.
"""

import json
import math
import threading
import time
from typing import Any, NamedTuple

SECOND = 1_000_000_000


class Operation(NamedTuple):
    process: str
    f: str
    type: str
    argument: Any  # the value of the invocation
    value: Any  # the value of the completion
    begin: float  # in seconds
    end: float


class History:
    """Any thread may add lines."""

    def __init__(self, path):
        self.file = open(path, "w", encoding="utf-8", buffering=1)
        self.lines = []
        self.lock = threading.Lock()
        self.start_ns = time.clock_gettime_ns(time.CLOCK_BOOTTIME)

    def now(self):
        return (time.clock_gettime_ns(time.CLOCK_BOOTTIME) - self.start_ns) / SECOND

    def add(self, process, kind, f, value=None):
        with self.lock:
            line = {"process": process, "type": kind, "f": f, "value": value, "time": round(self.now() * SECOND)}
            self.lines.append(line)
            self.file.write(json.dumps(line) + "\n")

    def perform(self, process, f, action, argument=None):
        """Records action(), which returns the completion's type and value. Returns both."""
        self.add(process, "invoke", f, argument)
        kind, value = action()
        self.add(process, kind, f, value)
        return kind, value

    def operations(self):
        return operations(list(self.lines))


def operations(lines):
    """In the order of their beginnings. An invocation without a completion is an `info` that never ends."""
    found, invoked = [], {}
    for line in lines:
        if line["type"] == "invoke":
            invoked[line["process"]] = line
            continue
        first = invoked.pop(line["process"], line)
        found.append(Operation(line["process"], line["f"], line["type"], first["value"], line["value"],
                               first["time"] / SECOND, line["time"] / SECOND))
    found += [Operation(line["process"], line["f"], "info", line["value"], None, line["time"] / SECOND, math.inf)
              for line in invoked.values()]
    return sorted(found, key=lambda operation: operation.begin)


def select(history, f, *types):
    """The operations of this function; with `types`, only those that ended so."""
    return [operation for operation in history if operation.f == f and (not types or operation.type in types)]
