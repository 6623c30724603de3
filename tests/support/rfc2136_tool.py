"""The driver of dynamic updates in its tool (route53_tool.py), against a real name server. The files
tests/integration/dns/test_rfc2136_driver*.py share these helpers."""

import contextlib
import socket
import struct
import threading

import pytest
from name_servers import AUTHORITIES
from route53_tool import Tool, fence

ZONE = "go.test"
FENCE_NAME = f"_noctua-shop.{ZONE}"
EAST, WEST = "192.0.2.1", "192.0.2.2"
RECORDS = [f"www A {EAST}", "www AAAA 2001:db8::1", "shop CNAME East.Example.test.", r'note TXT "a\"b" "\200" ""']


class Zone:
    """A server, and a driver that has its key."""

    def __init__(self, server, tool, secrets):
        self.server, self.tool, self.secrets = server, tool, secrets

    def target(self, *records, **more):
        """Each record is a text such as "www A"."""
        keys = [{"name": f"{name}.{ZONE}", "type": kind} for name, kind in map(str.split, records or ["www A"])]
        return {"service": "shop", "zone": ZONE, "server": self.server.endpoint, "key": "file:key",
                "fence_name": FENCE_NAME, "records": keys, **more}

    def use_key(self, key):
        key.write(self.secrets / "key")

    def ask(self, what, target=None):
        return self.tool.wait(self.tool.begin(what, target=target or self.target()))

    def read(self, target=None):
        reading = self.ask("read", target)
        assert "error" not in reading, reading
        return reading

    def adopt(self, target=None):
        return self.tool.adopt(target=target or self.target())

    def plan(self, *values, target=None, ttl=0):
        """The arguments of a move from the zone as it is now, with one value for each record."""
        target = target or self.target()
        reading = self.read(target)
        wanted = [{"action": "cname" if key["type"] == "CNAME" else "values", "text": value, "ttl": ttl}
                  for key, value in zip(target["records"], values)]
        state = self.tool.desired(reading["state"], wanted, target)["state"]
        return {"target": target, "states": (reading["state"], state), "fence_form": reading["fence_form"]}

    def shows(self):
        """The fence and the addresses of www, as an independent client sees them."""
        return self.server.query(FENCE_NAME, "TXT"), self.server.query(f"www.{ZONE}")


def shown(number, address):
    return [f'"{fence(number)}"'], [address]


def installed(kind):
    if not AUTHORITIES[kind].is_installed():
        pytest.skip(f"{kind} isn't installed")
    return AUTHORITIES[kind]


@contextlib.contextmanager
def running_tool(secrets, **environment):
    tool = Tool({"TOOL_SECRETS": str(secrets), "TOOL_REQUEST_TIMEOUT_MS": "20000", "TOOL_READ_TIMEOUT_MS": "60000",
                 **environment})
    try:
        yield tool
    finally:
        status = tool.end()
    assert status == 0, "".join(tool.errors)


@contextlib.contextmanager
def running_zone(directory, kind, records=RECORDS, **options):
    with installed(kind)(directory / "primary", ZONE, records=records, **options) as server:
        with running_tool(directory) as tool:
            zone = Zone(server, tool, directory)
            zone.use_key(server.key)
            yield zone


def framed(message):
    return struct.pack("!H", len(message)) + message


def is_update(message):
    return message[2] >> 3 & 15 == 5


class Relay:
    """Stands before a server. It passes on the requests that have arrived together, collects their replies, and
    sends what `change` makes of that list. `batches` has the lists of requests."""

    def __init__(self, server, change=lambda replies: b"".join(map(framed, replies))):
        self.server, self.change = server, change
        self.batches = []
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=128)
        self.endpoint = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def exchange(self, request):
        with socket.create_connection((self.server.address, self.server.port)) as upstream:
            upstream.sendall(framed(request))
            return upstream.recv(struct.unpack("!H", upstream.recv(2, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)

    def serve(self, client):
        with client, contextlib.suppress(OSError, struct.error):  # the server may be killed
            while data := client.recv(1 << 16):
                requests = []
                while data:
                    end = 2 + struct.unpack("!H", data[:2])[0]
                    requests.append(data[2:end])
                    data = data[end:]
                replies = [self.exchange(request) for request in requests]
                self.batches.append(requests)
                answer = self.change(replies)
                if answer is None:
                    return
                client.sendall(answer)
