"""The users of a service, and the share of their requests that is served.

A request goes to the region that DNS names. It needs the application there, and, if the service has them, the
region's lease, a writable store and its share of the copies. No status of Noctua's enters this judgement.
"""

import contextlib
import http.client
import json
import socket
import threading
import time

import latch
import noctua
from sick_service import SickService

ADDRESSES = {**noctua.ADDRESSES, noctua.REGIONS[2]: "192.0.2.3"}
LOOK_EVERY_S = 0.2
STEADY_S = 3  # longer than a lease of these tests and its margin, so a lease that is being withdrawn runs out


class Application(SickService):
    """Besides its health URL, each region has one that also fails while the region lacks the lease."""

    def __init__(self):
        super().__init__(ADDRESSES)
        self.lease_ends = dict.fromkeys(ADDRESSES, float("inf"))
        self.write_urls = {region: f"{url}/write" for region, url in self.urls.items()}

    def has_lease(self, region):
        return time.monotonic() < self.lease_ends[region]

    def fails(self, path):
        region, _, write = path.partition("/")
        return super().fails(region) or (bool(write) and not self.has_lease(region))

    def renew_lease(self, node, region):
        """Counts from before the request, as docs/topics/http.md demands of writers."""
        asked = time.monotonic()
        status, text, _ = node.get(f"/services/nocturnal/regions/{region}/lease", timeout=1)
        if status == 200:
            self.lease_ends[region] = asked + json.loads(text)["expires_in_ms"] / 1000


class Users:
    """Between `begin` and `end`, a thread notes where the users are, and what they get there."""

    def __init__(self, group, application):
        self.group = group
        self.application = application
        self.name_server = group.world.addresses["dns"]
        self.store = None  # if set, its method `writable` lists regions
        self.workload, self.needed_copies = None, 0
        self.leased_regions = ()
        self.looks = []  # time, region, percent served
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.watch, daemon=True)

    def begin(self):
        self.application.lease_ends.update(dict.fromkeys(self.leased_regions, 0))
        self.thread.start()

    def end(self):
        self.over.set()
        if self.thread.is_alive():
            self.thread.join(10)

    def find_region(self):
        host, port = self.name_server.rsplit(":", 1)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as resolver:
            resolver.settimeout(1)
            resolver.sendto(latch.Traffic.QUERY, (host, int(port)))
            address = socket.inet_ntoa(resolver.recv(512)[-4:])
        return next((region for region, known in ADDRESSES.items() if known == address), None)

    def percent_served(self, region):
        if region is None or not self.application.has_lease(region):
            return 0
        if self.store is not None and region not in self.store.writable():
            return 0
        percent = 100 - self.application.percent[region]
        if self.workload is None:
            return percent
        workload = self.group.world.control("GET", f"/kubernetes/{region}")["objects"][self.workload]
        ready = workload.get("status", {}).get("readyReplicas", 0)
        return percent * min(ready, self.needed_copies) // self.needed_copies

    def watch(self):
        while not self.over.wait(LOOK_EVERY_S):
            with contextlib.suppress(OSError, http.client.HTTPException):
                for region in self.leased_regions:
                    self.application.renew_lease(self.group.nodes["n3"], region)
                region = self.find_region()
                self.looks.append((time.monotonic(), region, self.percent_served(region)))

    def changes(self):
        """Each (region, percent served) that differs from the one before."""
        seen = [look[1:] for look in self.looks]
        return [now for before, now in zip([None, *seen], seen) if now != before]

    def regions(self):
        """Where the users have been, in order."""
        seen = [region for _, region, _ in self.looks]
        return [now for before, now in zip([None, *seen], seen) if now != before]

    def wait_to_get(self, percent, region, steady_s=STEADY_S, seconds=30):
        """Waits until the users have been served like this for `steady_s` without a break, counted from now."""
        begun = time.monotonic()

        def is_steady():
            looks = [look for look in list(self.looks) if look[0] > begun]
            since = max((i + 1 for i, look in enumerate(looks) if look[1:] != (region, percent)), default=0)
            return since < len(looks) and looks[-1][0] - looks[since][0] >= steady_s

        try:
            noctua.wait_until(is_steady, seconds, f"users get {percent} % in {region}")
        except noctua.TimedOut as error:
            status = self.group.ctl("status", "nocturnal", check=False).stdout
            raise noctua.TimedOut(f"{error}. They got {self.changes()}\n{status}") from None
