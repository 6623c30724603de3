"""The demo's table of what happened when. A row is a time of the wall clock, a word and a sentence."""

import threading
import time
from datetime import datetime

from common import DEAD, NEW, say


class Follower(threading.Thread):
    """Asks the same all the time while its context lasts, and remembers when the answer changed."""

    def __init__(self, ask, pause_s=0.02):
        super().__init__(daemon=True)
        self.ask, self.pause_s = ask, pause_s
        self.changes = []
        self.over = threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.end()

    def end(self):
        self.over.set()
        self.join(10)

    def run(self):
        last = None
        while not self.over.is_set():
            answer = self.ask()
            if answer and answer != last:
                self.changes.append((time.time(), answer))
                last = answer
            self.over.wait(self.pause_s)

    def first_saw(self, wanted):
        """When this answer first came, or None."""
        return next((at for at, answer in self.changes if answer == wanted), None)


def wall(event):
    return datetime.fromisoformat(event["at"].replace("Z", "+00:00")).timestamp()


def find(events, kind, **fields):
    for event in events:
        if event["kind"] == kind and all(event.get(k) == v for k, v in fields.items()):
            return event
    raise AssertionError(f"no event {kind} {fields} in history")


def events_of(group, epoch):
    return group.ask("history", "nocturnal", "--epoch", str(epoch))["events"]


def rows_of_group(group, events, epoch, died_at):
    """From the first opinion to the switch."""
    since = [e for e in events_of(group, epoch - 1) + events if wall(e) >= died_at - 0.001]
    rows = [(wall(e), "notice", e["text"]) for e in since if e["kind"] == "opinion" and e["region"] == DEAD]
    suspect, moving = find(since, "suspect"), find(events, "moving")
    results = [gate["result"] for gate in group.ask("explain", "nocturnal")["gates"]]
    return [*rows, (wall(suspect), "confirm", "the nodes agree, and the countdown begins"),
            (wall(moving), "decided", f"{results.count('pass')} safety checks pass: fail over to {NEW}"),
            (wall(find(events, "switch")), "switch", f"{NEW} is now the active region")]


def show(rows, died_at):
    say("\nSECONDS  WHAT")
    for when, what, words in sorted(rows, key=lambda row: row[0]):
        say(f"{when - died_at:7.2f}  {what:<9} {words}")
