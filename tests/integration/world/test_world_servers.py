"""The other servers of noctua-world (DNS, the regions, the control port), and how the process treats
bad input. The clients are dig and raw sockets."""

import os
import socket
import ssl
import subprocess
import time
import urllib.error
import urllib.request

import pytest
import world_clients
from world_clients import EAST, FENCE, LOST, WAIT_S, WEST, WORLD, World, swap, wait_for

# The shared fixtures.
world = world_clients.world
make_world = world_clients.make_world


# --- DNS ----------------------------------------------------------------------------------------


def test_dig(make_world):
    world = make_world("--alias=web-1.us-east-1.elb.amazonaws.com=192.0.2.77")
    assert world.dig("nocturnal.com") == ["192.0.2.77"]
    assert world.dig("+tcp", "nocturnal.com") == ["192.0.2.77"]
    assert world.dig("NOCTURNAL.com") == ["192.0.2.77"]
    assert world.dig(FENCE, "TXT") == ['"void"']
    assert len(world.dig("nocturnal.com", "NS")) == 4
    host, port = world.addresses["dns"].split(":")
    nothing = subprocess.run(
        ["dig", f"@{host}", "-p", port, "no.nocturnal.com"],
        capture_output=True, text=True, check=True, timeout=WAIT_S,
    ).stdout
    assert "status: NXDOMAIN" in nothing and "SOA" in nothing


def test_dns_survives_garbage(world):
    host, port = world.addresses["dns"].split(":")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        for size in (1, 11, 12, 13, 40, 512, 4000):
            udp.sendto(os.urandom(size), (host, int(port)))
            udp.sendto(b"\0" * size, (host, int(port)))
    for data in (b"\0\0", b"\0\1x", b"\xff\xff" + os.urandom(65535), os.urandom(3)):
        with socket.create_connection((host, int(port)), timeout=5) as tcp:
            tcp.sendall(data)
            tcp.shutdown(socket.SHUT_WR)
            while tcp.recv(65536):
                pass
    assert world.dig("nocturnal.com") == ["127.0.1.1"]


# --- regions ------------------------------------------------------------------------------------


def ask(address, path="/", timeout=5, data=None):
    with urllib.request.urlopen(
        f"http://{address}{path}", timeout=timeout, data=data
    ) as reply:
        return reply.status, reply.read().decode()


def set_mode(world, region, mode):
    status, reply = world.control("POST", f"/regions/{region}", {"mode": mode})
    assert status == 200, reply


def test_region_modes(world):
    address = world.addresses["regions"]["us-east-1"]["http"]
    host, port = address.split(":")
    status, body = ask(address, "/api/health")
    assert status == 200 and '"ok":true,"region":"us-east-1"' in body

    set_mode(world, "us-east-1", "refuse")
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection((host, int(port)), timeout=5)
    set_mode(world, "us-east-1", "up")
    assert ask(address)[0] == 200  # at the same port

    set_mode(world, "us-east-1", "status:503")
    with pytest.raises(urllib.error.HTTPError) as caught:
        ask(address)
    assert caught.value.code == 503 and b'"ok":false' in caught.value.read()

    set_mode(world, "us-east-1", "body:not what you want")
    assert ask(address)[1] == "not what you want"

    set_mode(world, "us-east-1", "slow:200")
    before = time.monotonic()
    assert ask(address)[0] == 200
    assert time.monotonic() - before >= 0.2

    set_mode(world, "us-east-1", "reset")
    with pytest.raises(ConnectionResetError):
        with socket.create_connection((host, int(port)), timeout=5) as tcp:
            tcp.recv(1)

    set_mode(world, "us-east-1", "hang")
    with socket.create_connection((host, int(port)), timeout=0.3) as tcp:
        tcp.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        with pytest.raises(socket.timeout):
            tcp.recv(1)
    set_mode(world, "us-east-1", "up")
    assert ask(address)[0] == 200


def test_a_slow_region_never_answers_early(world):
    host, port = world.addresses["regions"]["us-east-1"]["http"].split(":")
    set_mode(world, "us-east-1", "slow:1")
    with socket.create_connection((host, int(port)), timeout=5) as tcp:
        for i in range(300):
            time.sleep(i % 20 / 20000)  # to meet every part of the server's millisecond
            before = time.monotonic()
            tcp.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
            assert tcp.recv(65536).startswith(b"HTTP/1.1 200 ")
            assert time.monotonic() - before >= 0.001


def test_a_dying_region_breaks_open_connections(world):
    address = world.addresses["regions"]["us-west-2"]["api"]
    host, port = address.split(":")
    with socket.create_connection((host, int(port)), timeout=5) as tcp:
        tcp.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        assert tcp.recv(65536).startswith(b"HTTP/1.1 200 ")
        assert world.control("POST", "/regions/us-west-2/api", {"mode": "refuse"})[0] == 200
        with pytest.raises(ConnectionResetError):
            tcp.recv(1)
    # Only that service died.
    assert ask(world.addresses["regions"]["us-west-2"]["http"])[0] == 200


def test_writes_are_counted(world):
    address = world.addresses["regions"]["us-west-2"]["http"]
    for _ in range(3):
        ask(address, "/write", data=b"{}")
    set_mode(world, "us-west-2", "status:503")
    with pytest.raises(urllib.error.HTTPError):
        ask(address, "/write", data=b"{}")
    stats = world.control("GET", "/stats")[1]
    assert stats["regions"]["us-west-2"]["http"]["writes"] == 3
    assert stats["regions"]["us-east-1"]["http"]["writes"] == 0


def test_https_service(tmp_path, make_world):
    key, certificate = tmp_path / "key.pem", tmp_path / "cert.pem"
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
         "-nodes", "-keyout", key, "-out", certificate, "-days", "2", "-subj", "/CN=localhost",
         "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1"],
        check=True, capture_output=True, timeout=WAIT_S,
    )
    world = make_world(f"--tls={certificate}:{key}")
    address = world.addresses["regions"]["us-east-1"]["https"]
    context = ssl.create_default_context(cafile=str(certificate))
    with urllib.request.urlopen(f"https://{address}/", context=context, timeout=5) as reply:
        assert '"region":"us-east-1"' in reply.read().decode()
    with pytest.raises(urllib.error.URLError):
        urllib.request.urlopen(f"https://{address}/", timeout=5)
    with pytest.raises(OSError):
        ask(address)  # plain HTTP
    # With a CA, a client needs a certificate.
    strict = make_world(f"--tls={certificate}:{key}:{certificate}")
    address = strict.addresses["regions"]["us-east-1"]["https"]
    with pytest.raises(OSError):
        urllib.request.urlopen(f"https://{address}/", context=context, timeout=5)
    context.load_cert_chain(certificate, key)
    with urllib.request.urlopen(f"https://{address}/", context=context, timeout=5) as reply:
        assert reply.status == 200


# --- the process --------------------------------------------------------------------------------


def raw(address, data, timeout=5):
    """What comes back until the connection ends."""
    host, port = address.split(":")
    got = b""
    with socket.create_connection((host, int(port)), timeout=timeout) as tcp:
        try:
            tcp.sendall(data)
            tcp.shutdown(socket.SHUT_WR)
            while True:
                part = tcp.recv(65536)
                if not part:
                    break
                got += part
        except (ConnectionResetError, BrokenPipeError):
            pass
    return got


def test_garbage_is_bounded(world):
    long_header = b"GET / HTTP/1.1\r\nX: " + b"y" * 200_000 + b"\r\n\r\n"
    many_headers = b"GET / HTTP/1.1\r\n" + b"X: y\r\n" * 1000 + b"\r\n"
    long_url = b"GET /" + b"y" * 200_000 + b" HTTP/1.1\r\n\r\n"
    big_body = b"POST / HTTP/1.1\r\nContent-Length: 99999999\r\n\r\n" + b"y" * 1000
    chunked = (b"POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
               + (b"10000\r\n" + b"y" * 65536 + b"\r\n") * 20 + b"0\r\n\r\n")
    addresses = [world.addresses[name] for name in ("control", "route53", "sts")]
    addresses.append(world.addresses["regions"]["us-east-1"]["http"])
    for address in addresses:
        for data in (long_header, many_headers, long_url, big_body, chunked, b"\0" * 100,
                     os.urandom(5000), b"\r\n" * 10, b"GET", b""):
            answer = raw(address, data)
            assert answer == b"" or answer.startswith(b"HTTP/1.1 4"), (address, data[:40])
    assert world.control("GET", "/stats")[0] == 200
    assert world.client().list_hosted_zones()["HostedZones"]


def test_refusals_can_be_read(world):
    address = world.addresses["control"]
    host, port = address.split(":")
    for data, status in (
        (b"POST /faults HTTP/1.1\r\nContent-Length: 2000000\r\n\r\n" + b"x" * 300_000, b"413"),
        (b"GET / HTTP/1.1\r\n" + b"X: y\r\n" * 200 + b"\r\n", b"431"),
        (b"nonsense\r\n\r\n", b"400"),
    ):
        with socket.create_connection((host, int(port)), timeout=5) as tcp:
            tcp.sendall(data)
            assert tcp.recv(65536).split(b" ")[1] == status


def test_pipelined_and_split_requests(world):
    address = world.addresses["regions"]["us-east-1"]["http"]
    host, port = address.split(":")
    one = b"GET / HTTP/1.1\r\nHost: x\r\nEmpty:\r\n\r\n"
    with socket.create_connection((host, int(port)), timeout=5) as tcp:
        tcp.sendall(one * 20)
        got = b""
        while got.count(b"HTTP/1.1 200 ") < 20:
            got += tcp.recv(65536)
        for byte in one:
            tcp.sendall(bytes([byte]))
        assert b"HTTP/1.1 200 " in tcp.recv(65536)
        plain = b"POST /write HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc"
        chunked = b"POST /write HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n"
        tcp.sendall((plain + chunked) * 5 + one)
        got = b""
        while got.count(b"HTTP/1.1 200 ") < 11:
            got += tcp.recv(65536)
    stats = world.control("GET", "/stats")[1]["regions"]["us-east-1"]["http"]
    assert (stats["requests"], stats["writes"]) == (32, 10)


def test_too_many_connections(world):
    address = world.addresses["regions"]["us-east-1"]["http"]
    host, port = address.split(":")
    held = []
    refused = 0
    for _ in range(600):
        try:
            held.append(socket.create_connection((host, int(port)), timeout=5))
        except ConnectionResetError:
            refused += 1  # before connect() had returned
    wait_for(lambda: refused + sum(is_reset(one) for one in held) == 600 - 512, "resets")
    for one in held:
        one.close()
    wait_for(lambda: is_answered(address), "an answer when the crowd has gone")


def is_reset(tcp):
    tcp.setblocking(False)
    try:
        return tcp.recv(1, socket.MSG_PEEK) == b""
    except BlockingIOError:
        return False
    except ConnectionResetError:
        return True


def is_answered(address):
    try:
        return ask(address)[0] == 200
    except OSError:
        return False


@pytest.mark.parametrize(
    "method, path, body, status",
    [
        ("GET", "/nothing", None, 404),
        ("GET", "/a/b/c/d/e/f", None, 404),
        ("PUT", "/faults", None, 405),
        ("POST", "/faults", {"kind": "explode"}, 400),
        ("POST", "/faults", {"kind": "delay", "mss": 1}, 400),
        ("POST", "/faults", [], 400),
        ("POST", "/faults", None, 400),
        ("POST", "/faults/9/release", None, 404),
        ("POST", "/faults/x/release", None, 404),
        ("DELETE", "/faults/9", None, 404),
        ("POST", "/regions/mars", {"mode": "up"}, 404),
        ("POST", "/regions/us-east-1/none", {"mode": "up"}, 404),
        ("POST", "/regions/us-east-1", {"mode": "slow:x"}, 400),
        ("POST", "/regions/us-east-1", {"mode": 1}, 400),
        ("GET", "/zones/ZNONE", None, 404),
        ("POST", "/clock", {"offset_ms": "x"}, 400),
        ("GET", "/ledger?since=x", None, 400),
    ],
)
def test_control_errors_are_clear(world, method, path, body, status):
    got, reply = world.control(method, path, body)
    assert got == status
    assert reply["error"]


def test_control_ledger_since(world):
    world.change(swap("void", "e1"))
    world.change(swap("e1", "e2", WEST, EAST))
    entries = world.control("GET", "/ledger")[1]["entries"]
    assert entries == world.ledger()
    newer = world.control("GET", f"/ledger?since={entries[0]['seq']}")[1]["entries"]
    assert [entry["comment"] for entry in newer] == ["e2"]


def test_shutdown_by_control(tmp_path):
    world = World(tmp_path)
    world.arm(kind="delay", operation="change", client="close")
    with pytest.raises(LOST):
        world.change(swap("void", "e1"))
    assert world.control("POST", "/shutdown")[0] == 200
    assert world.process.wait(timeout=WAIT_S) == 0
    world.process.communicate()


@pytest.mark.parametrize(
    "options, words",
    [
        (["--zone=bad"], "a zone is ID:NAME"),
        (["--zone=Z1:a..b"], "DomainLabelEmpty"),
        (["--access-key=only"], "AKID:SECRET"),
        (["--region=us-east-1:api=x"], "is not a port"),
        (["--region=us-east-1", "--region=us-east-1"], "twice"),
        (["--alias=nothing"], "DNSNAME=IP"),
        (["--records=/nonexistent"], "nonexistent"),
        (["--tls=/nonexistent:/nonexistent"], "TLS"),
        (["--insync-ms=soon"], "is not a number"),
        (["--nonsense"], "unrecognized option"),
        (["stray"], "unexpected argument"),
    ],
)
def test_wrong_command_lines(tmp_path, options, words):
    (tmp_path / "world.json").write_text("of an earlier run")
    done = subprocess.run(
        [str(WORLD), f"--directory={tmp_path}", *options],
        capture_output=True, text=True, timeout=WAIT_S,
    )
    assert done.returncode != 0
    assert words in done.stderr
    if "option" not in words and "argument" not in words and "number" not in words:
        assert not (tmp_path / "world.json").exists()
