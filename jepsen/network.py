"""A network namespace for each region, with delayed links between them.

The harness and the test world live in a fourth namespace, OUTSIDE. Each region has a link without delay to it.

Every server has the address 127.0.0.1:PORT in every namespace, so the helpers of tests/ work unchanged. Each port
has a home region, and NAT sends a connection over the link to that region. The test world plays some servers of a
region. Connections to those servers travel to the region first, so the region's cuts and delays hit them too.

Name servers and web servers need addresses that DNS can name. For them each place has one address of HOSTS, which
every other place reaches over its direct link.
"""

import concurrent.futures
import contextlib
import ctypes
import fcntl
import itertools
import os
import socket
import subprocess
from pathlib import Path

import noctua

OUTSIDE = "outside"
PLACES = [OUTSIDE, *noctua.REGIONS]
PAIRS = list(itertools.combinations(noctua.REGIONS, 2))
HOSTS = {**noctua.ADDRESSES, noctua.REGIONS[2]: "192.0.2.3", OUTSIDE: "192.0.2.4"}
CLONE_NEWNET = 0x40000000
PIPE_BYTES = 1 << 20  # room for 256 packets

RULES = """
table ip noctua {
    map next_hop { type inet_service : ipv4_addr; }
    chain faults { type filter hook prerouting priority raw; }
    chain leaving { type nat hook output priority -100; ip daddr 127.0.0.1 dnat to tcp dport map @next_hop; }
    chain arriving {
        type nat hook prerouting priority -100
        dnat to tcp dport map @next_hop
        ip daddr 198.18.0.0/16 meta l4proto tcp dnat to 127.0.0.1
    }
    chain source { type nat hook postrouting priority 100; oifname != "lo" masquerade; }
}
"""
SETTINGS = [
    "net.ipv4.ip_forward=1",
    "net.ipv4.conf.all.route_localnet=1",
    "net.netfilter.nf_conntrack_tcp_be_liberal=1",  # NAT must not reset a connection for a late packet
]


class Unavailable(Exception):
    """This machine can't do what a run needs."""


def system(*command, text=None):
    done = subprocess.run([str(word) for word in command], input=text, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Unavailable(f"{' '.join(done.args)}: {' '.join(done.stderr.split())}")


def inside(place):
    """A command's wrapper: the command runs in this namespace."""
    return ("nsenter", f"--net=/run/netns/{place}")


def enter(place):
    """Moves the calling thread. Its later sockets, threads and processes are in this namespace."""
    with open(f"/run/netns/{place}", "rb") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), f"can't enter {place}")


def call_in(place, function, *arguments):
    """Calls the function in a thread of that namespace."""
    with concurrent.futures.ThreadPoolExecutor(1, initializer=enter, initargs=(place,)) as thread:
        return thread.submit(function, *arguments).result()


def address(place, towards):
    """The address of `place` on its link to `towards`, from the range for tests (RFC 2544)."""
    own, other = PLACES.index(place), PLACES.index(towards)
    return f"198.18.{10 * min(own, other) + max(own, other)}.{own + 1}"


@contextlib.contextmanager
def packet_pipe():
    """Each read returns one whole packet. With the pipes of `dpipe`, a backlog splits packets between two reads, and
    the link can then lose its framing."""
    reader, writer = os.pipe2(os.O_DIRECT | os.O_CLOEXEC)
    with open(reader, "rb"), open(writer, "wb"):
        try:
            fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
        except PermissionError as error:
            raise Unavailable(f"a pipe can't hold {PIPE_BYTES} bytes: raise fs.pipe-max-size") from error
        yield reader, writer


class Network:
    """Needs a network namespace and a /run of its own: `run` provides both. In each namespace, an interface has
    the name of the place that it leads to."""

    def __init__(self, directory, round_trips_ms):
        self.directory = Path(directory)
        self.round_trips_ms = dict(zip(PAIRS, round_trips_ms))
        self.drops = []  # (sender, receiver, percent)
        system("ip", "netns", "attach", OUTSIDE, os.getpid())
        for region in noctua.REGIONS:
            system("ip", "netns", "add", region)
            system("ip", "link", "add", region, "type", "veth", "peer", "name", OUTSIDE, "netns", region)
        for pair in PAIRS:
            self._lay_wire(pair)
        for place in PLACES:
            steps = ["link set lo up", f"address add {HOSTS[place]}/32 dev lo"]
            for other in (other for other in PLACES if other != place):
                steps += [f"address add {address(place, other)}/24 dev {other}", f"link set {other} up",
                          f"route add {HOSTS[other]} via {address(other, place)}"]
            system(*inside(place), "ip", "-batch", "-", text="\n".join(steps))
            system(*inside(place), "nft", "-f", "-", text=RULES)
            system(*inside(place), "sysctl", "-q", *SETTINGS)

    def _lay_wire(self, pair):
        """A TAP device in each of two regions, and wirefilter between the devices. The programs end with the run's
        namespaces."""
        with contextlib.ExitStack() as opened:
            log = opened.enter_context(open(self.directory / "wires.log", "ab"))
            ends = []
            for own, other in (pair, pair[::-1]):
                system(*inside(own), "ip", "tuntap", "add", "dev", other, "mode", "tap")
                from_plug, to_wire = opened.enter_context(packet_pipe())
                from_wire, to_plug = opened.enter_context(packet_pipe())
                # A full pipe drops packets, as a router would. Otherwise a bulk transfer can leave both programs
                # blocked for ever, each writing to the other.
                os.set_blocking(to_plug, False)
                subprocess.Popen([*inside(own), "vde_plug", f"tap://{other}"],
                                 stdin=from_wire, stdout=to_wire, stderr=log)
                ends += [from_plug, to_plug]
            from_left, to_left, from_right, to_right = ends
            subprocess.Popen(["wirefilter", "-M", self._console(pair), "-d", str(self.round_trips_ms[pair] / 2)],
                             stdin=from_left, stdout=to_left, stderr=log, pass_fds=[from_right, to_right],
                             env={**os.environ, "ALTERNATE_STDIN": str(from_right), "ALTERNATE_STDOUT": str(to_right)})
        noctua.wait_until(self._console(pair).exists, 30, f"wirefilter starts: see {log.name}")

    @staticmethod
    def _console(pair):
        return Path("/run/wire-" + "-".join(pair))

    def place(self, ports, home, played=False):
        """These ports belong to servers in `home`. `played`: the servers' process runs OUTSIDE."""
        for place in PLACES:
            if place == (OUTSIDE if played else home):
                continue
            hop = address(OUTSIDE if place == home else home, place)
            elements = ", ".join(f"{port} : {hop}" for port in ports)
            system(*inside(place), "nft", f"add element ip noctua next_hop {{ {elements} }}")

    def delay(self, pair, round_trip_ms=None, jitter_ms=0):
        """Without a time, the link gets its usual delay back."""
        one_way_ms = (round_trip_ms or self.round_trips_ms[pair]) / 2
        with socket.socket(socket.AF_UNIX) as console, console.makefile("rw") as lines:
            console.settimeout(30)
            console.connect(str(self._console(pair)))
            lines.write(f"delay {one_way_ms}+{jitter_ms}\n")
            lines.flush()
            answer = next(line for line in lines if "1000 Success" in line or "$ 10" in line)
            assert "Success" in answer, answer

    def set_drops(self, drops):
        """Each receiver drops this percentage of the sender's packets. Replaces all earlier drops."""
        self.drops = drops
        for region in noctua.REGIONS:
            rules = ["flush chain ip noctua faults"]
            for sender, receiver, percent in drops:
                chance = f"numgen random mod 100 < {percent}" if percent < 100 else ""
                rules += [f'add rule ip noctua faults iifname "{sender}" {chance} drop'] if receiver == region else []
            system(*inside(region), "nft", "-f", "-", text="\n".join(rules) + "\n")
