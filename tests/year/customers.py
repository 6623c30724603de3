"""The shop's customers. They ask the resolver for each request, and know nothing of Noctua."""

import concurrent.futures
import contextlib
import http.client
import itertools
import socket
import ssl
import subprocess
import threading
import time
from typing import NamedTuple

import dns.exception
import dns.resolver
import postgres
from region import SITE

RESOLVER = "10.0.0.53"
ORDER_EVERY_S = 0.2
PATIENCE_S = 3
# Each transaction leaves 200 dead rows, so autovacuum has work at each of its visits.
BULK_UPDATE = """\\set first random(1, 100000 * :scale - 200)
update pgbench_accounts set abalance = abalance + 1 where aid between :first and :first + 199;
"""


class Order(NamedTuple):
    time: float
    number: int
    address: str | None
    is_acknowledged: bool


def look_up():
    resolver = dns.resolver.Resolver(configure=False)
    resolver.nameservers = [RESOLVER]
    return resolver.resolve(SITE, lifetime=PATIENCE_S)[0].address


class Customers:
    """Five orders arrive each second, whatever has become of the earlier ones. `pgbench` follows DNS too."""

    def __init__(self, directory):
        self.orders = []
        self._directory, self._tls = directory, ssl.create_default_context(cafile=directory / "ca.pem")
        self._is_over = threading.Event()
        self._threads = [threading.Thread(target=work, daemon=True) for work in (self._arrive, self._run_pgbench)]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._is_over.set()
        for thread in self._threads:
            thread.join()

    def _arrive(self):
        begun = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(64) as pool:
            for number in itertools.count(1):
                if self._is_over.wait(begun + number * ORDER_EVERY_S - time.monotonic()):
                    return
                pool.submit(self._order, number)

    def _order(self, number):
        at, address, status = time.time(), None, None
        try:
            address = look_up()
            with contextlib.closing(http.client.HTTPConnection(SITE)) as connection:
                connection.sock = self._tls.wrap_socket(socket.create_connection((address, 443), PATIENCE_S),
                                                        server_hostname=SITE)
                connection.request("POST", f"/orders/{number}")
                status = connection.getresponse().status
        finally:  # whatever has gone wrong, the order has failed
            self.orders.append(Order(at, number, address, status == 200))

    def _run_pgbench(self):
        script = self._directory / "bulk.sql"
        script.write_text(BULK_UPDATE)
        while not self._is_over.wait(0.5):
            with contextlib.suppress(dns.exception.DNSException, subprocess.TimeoutExpired):
                subprocess.run([f"{postgres.BINARIES}/pgbench", "-h", look_up(), "-p", "6432", "-U", "postgres",
                                "--no-vacuum", "--time=5", "--rate=30", "--builtin=tpcb-like", f"--file={script}",
                                "postgres"], capture_output=True, check=False, timeout=10)

    def between(self, begin, end):
        return sorted(order for order in list(self.orders) if begin <= order.time < end)

    def are_served(self, seconds, address=None):
        """Whether all orders of the last seconds have succeeded in one region, or in this one."""
        end = time.time() - PATIENCE_S
        outcomes = {(order.address, order.is_acknowledged) for order in self.between(end - seconds, end)}
        return len(outcomes) == 1 and all(is_good and address in (None, at) for at, is_good in outcomes)
