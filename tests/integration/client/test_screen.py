"""What an operator's terminal shows: as wide as it is, in colours if he wants them."""

import fcntl
import os
import pty
import re
import struct
import subprocess
import termios

import noctua
import pytest
from conftest import running_group, running_world, serve

ESCAPE = re.compile(r"\033\[[0-9;]*[A-Za-z]")


@pytest.fixture(scope="module")
def group(tmp_path_factory):
    directory = tmp_path_factory.mktemp("screen")
    with running_world(directory / "world") as world, \
            running_group(directory / "group", world) as group:
        yield serve(group)


def on_terminal(group, *arguments, columns=80, nodes=None, types=False, **environment):
    """Exit status and text of noctuactl on a terminal of that width."""
    outside, inside = pty.openpty()
    fcntl.ioctl(inside, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
    endpoints = nodes or ",".join(n.api for n in group.nodes.values())
    command = [str(noctua.NOCTUACTL), "--endpoints", endpoints, "--tls", str(group.user("alice")),
               *arguments]
    done = subprocess.Popen(command, stdin=inside if types else subprocess.DEVNULL, stdout=inside, stderr=inside,
                            env={**os.environ, "TERM": "xterm", **environment})
    os.close(inside)
    if isinstance(types, str):
        os.write(outside, f"{types}\n".encode())
    text = b""
    while True:
        try:
            piece = os.read(outside, 4096)
        except OSError:  # the other end is closed
            break
        if not piece:
            break
        text += piece
    os.close(outside)
    return done.wait(60), text.decode().replace("\r\n", "\n")


TABLES = [["status"], ["status", "nocturnal"], ["explain", "nocturnal"], ["ready", "nocturnal"],
          ["nodes"], ["history"], ["plan", "nocturnal"], ["spec", "history"]]


@pytest.mark.parametrize("arguments", TABLES, ids=" ".join)
def test_eighty_columns(group, arguments):
    status, text = on_terminal(group, *arguments)
    assert status in (0, 3), text
    assert max(len(line) for line in ESCAPE.sub("", text).splitlines()) <= 80, text


def test_colours_only_where_they_are_wanted(group):
    assert "\033[32mok\033[0m" in on_terminal(group, "status")[1]
    assert "\033" not in on_terminal(group, "status", NO_COLOR="1")[1]
    assert "\033" not in on_terminal(group, "status", TERM="dumb")[1]
    assert "\033" not in group.ctl("status").stdout


def test_a_narrow_terminal_loses_no_word_and_a_pipe_gets_whole_lines(group):
    def words(text):
        return {word for word in text.replace(":", " ").split() if word.isalpha()}

    narrow = ESCAPE.sub("", on_terminal(group, "explain", "nocturnal", "--gates", columns=40)[1])
    piped = group.ctl("explain", "nocturnal", "--gates").stdout
    assert max(map(len, narrow.splitlines())) <= 40 < max(map(len, piped.splitlines())), narrow
    assert words(narrow) == words(piped)


def test_gates_that_pass_are_shown_on_request(group):
    for command in ("explain", "ready"):
        brief = group.ctl(command, "nocturnal", check=False).stdout
        assert "in_progress" not in brief and "gates pass; --gates shows them" in brief
        assert "in_progress" in group.ctl(command, "nocturnal", "--gates", check=False).stdout
        assert "in_progress" in group.ctl(command, "nocturnal", "-o", "json", check=False).stdout


def test_adopt_waits_only_for_a_person(group):
    status, text = on_terminal(group, "adopt", "nocturnal", "--yes", types=True)
    assert status == 0 and re.search(r"epoch \d+ done in", text), text
    status, text = on_terminal(group, "adopt", "nocturnal", "--yes")
    assert status == 0 and "done in" not in text, text
    group.wait_for_end()


def test_ready_waits_until_the_zone_has_been_read(group):
    group.ctl("adopt", "nocturnal", "--yes", "--wait", "60")
    said = group.ctl("ready", "nocturnal", check=False).stdout
    assert "not read yet" not in said and "as it should be" in said, said


@pytest.mark.slow
def test_status_again_and_again(group):
    status, text = on_terminal(group, "status", "-w", "--wait=5")
    assert status == 0
    assert text.count("\033[H\033[J") == text.count("SERVICE") >= 2
    piped = group.ctl("status", "-w", "--wait=3")
    assert piped.stdout.count("SERVICE") >= 2 and "\033" not in piped.stdout
    assert group.ctl("status", "--wait=3", check=False).returncode == 2


def test_without_a_server(group):
    port = noctua.free_ports(1)[0]
    status, text = on_terminal(group, "status", "--timeout", "1s", nodes=f"127.0.0.1:{port}")
    assert status == 4
    assert f"127.0.0.1:{port}" in text
