"""An application that writes to a replica set all the time, with `w: 1` and with `w: majority`."""

import collections
import itertools
import statistics
import threading
import time
from typing import NamedTuple

import noctua
import pymongo
import pymongo.errors

ALONE, MAJORITY = "w:1", "w:majority"
# Threads, and the seconds from one write of a thread to its next one: 160 and 80 writes a second. A thread waits
# for each answer, so its period is longer than a write takes over distance.
WRITERS = {ALONE: (48, 0.3), MAJORITY: (48, 0.6)}
COLLECTIONS = (f"load{number}" for number in itertools.count())  # one for each Load


class Write(NamedTuple):
    name: str  # the document's `_id`
    concern: str
    sent: float  # by time.monotonic()
    acknowledged: float


class Load:
    """Writes from now until `end`. Each write has a name of its own, and is sent once. `share` is the part of
    WRITERS' threads that run."""

    def __init__(self, uri, share=1, **options):
        self.client = pymongo.MongoClient(uri, serverSelectionTimeoutMS=2000, connectTimeoutMS=2000,
                                          socketTimeoutMS=4000, retryWrites=False, **options)
        self.name = next(COLLECTIONS)
        self.writes = []  # the acknowledged ones
        self.begun = time.monotonic()
        self.numbers = itertools.count()
        self.over = threading.Event()
        self.threads = [threading.Thread(target=self.run, args=(concern, period_s, i / count / share), daemon=True)
                        for concern, (count, period_s) in WRITERS.items() for i in range(int(count * share))]
        for thread in self.threads:
            thread.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.end()
        self.client.close()

    def collection(self, concern):
        wanted = pymongo.WriteConcern("majority", wtimeout=3000) if concern == MAJORITY else pymongo.WriteConcern(1)
        return self.client.app.get_collection(self.name, write_concern=wanted,
                                              read_concern=pymongo.read_concern.ReadConcern("majority"))

    def run(self, concern, period_s, phase):
        """The threads' phases spread the writes evenly, so that the primary is never idle."""
        collection = self.collection(concern)
        due = self.begun + phase * period_s
        while not self.over.wait(due - time.monotonic()):
            # A thread that is late writes again at once, but makes up for no more than one period.
            due += period_s * max(1, (time.monotonic() - due) // period_s)
            name, sent = f"{concern} {next(self.numbers)}", time.monotonic()
            try:
                collection.insert_one({"_id": name})
            except pymongo.errors.PyMongoError:
                continue
            self.writes.append(Write(name, concern, sent, time.monotonic()))

    def end(self):
        self.over.set()
        for thread in self.threads:
            thread.join(20)

    def acknowledged(self, concern=None, since=0):
        """Of the writes that were sent after `since`."""
        return [write for write in list(self.writes) if concern in (None, write.concern) and write.sent >= since]

    def wait_for_more(self, seconds=30):
        now = time.monotonic()
        noctua.wait_until(lambda: len(self.acknowledged(MAJORITY, now)) > 20, seconds, "majority writes go on")

    def rates(self):
        """Acknowledged writes in each second that had any, in rising order."""
        return sorted(collections.Counter(int(write.acknowledged) for write in list(self.writes)).values())

    def rate(self):
        return statistics.median_low(self.rates())

    def longest_gap(self, since=0):
        """The longest time between two acknowledged majority writes, and when that time ended."""
        times = sorted(write.acknowledged for write in self.acknowledged(MAJORITY, since))
        return max((later - earlier, later) for earlier, later in zip(times, times[1:]))

    def kept(self, seconds=60):
        """The names that a majority has now."""
        def read():
            try:
                # A majority read shows all earlier writes only after a later write has reached a majority.
                self.collection(MAJORITY).update_one({"_id": "reads"}, {"$inc": {"count": 1}}, upsert=True)
                return {document["_id"] for document in self.collection(MAJORITY).find()}
            except pymongo.errors.PyMongoError:
                return None

        return noctua.wait_until(read, seconds, "the writes can be read")

    def lost(self, concern=MAJORITY, since=0):
        """Acknowledged writes that the set doesn't have. `concern=None`: of both kinds."""
        acknowledged = self.acknowledged(concern, since)  # before the read, since the writers may go on
        kept = self.kept()
        return [write.name for write in acknowledged if write.name not in kept]
