"""Turns what a version answers into facts: short sentences that a user's script, dashboard or rule may rely on.
A fact of the old version that the new one lacks is a loss. The new version may add any."""

import fcntl
import http.client
import json
import os
import pty
import re
import subprocess
import termios

import noctua

LIMIT_S = 180  # without a quorum, `dns prepare` alone waits for 30 s
# The values of these labels name the version, a port, or whatever a probe or a request has met by chance.
CHANGING_LABELS = {"version", "member", "code"}
TYPES = ("text", "number", "boolean")
# The story fills these lists, so chance never leaves them empty.
FILLED_LISTS = ("services", "nodes", "regions", "moves", "rows", "runs", "steps", "gates")


def of_json(value, path=""):
    """Each key, and the type of its value. The elements of a list count as one."""
    if isinstance(value, dict):
        return {fact for key, inner in value.items()
                for fact in {f"key {path}.{key}", *of_json(inner, f"{path}.{key}")}}
    if isinstance(value, list):
        return {fact for inner in value for fact in of_json(inner, f"{path}[]")}
    if value is None:
        return set()
    kind = "text" if isinstance(value, str) else "boolean" if isinstance(value, bool) else "number"
    return {f"{kind} {path}"}


def of_document(document):
    """What a JSON Schema promises is the keys that it allows, and not the keywords in which it says so."""
    facts = of_json(document)
    if "key .$schema" in facts:
        return {fact for fact in facts if re.fullmatch(r"key .*\.properties\.\w+", fact)}
    return facts


def of_documents(text):
    """A command may print several documents, and some print text whatever they are told."""
    facts = set()
    while text := text.lstrip():
        try:
            document, end = json.JSONDecoder().raw_decode(text)
        except ValueError:
            return facts
        facts |= {"prints JSON", *of_document(document)}
        text = text[end:]
    return facts | {"prints nothing but JSON"} if facts else facts


def of_script(command, **where):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace",
                          timeout=LIMIT_S * noctua.PATIENCE, check=False, **where)
    return {f"exits with {done.returncode}", *of_documents(done.stdout)}


def has_input(terminal):
    return fcntl.ioctl(terminal, termios.FIONREAD, bytes(4)) != bytes(4)


def of_terminal(command, **where):
    """On a terminal that nobody types into, a question waits for ever. No timeout can tell that from a slow machine,
    so an empty line lies ready: a command that takes it has asked. Only a command that didn't has an exit status."""
    screen, terminal = pty.openpty()
    try:
        os.write(screen, b"\n")
        noctua.wait_until(lambda: has_input(terminal), 10, "the terminal has the line")
        with subprocess.Popen(command, stdin=terminal, stdout=terminal, stderr=terminal, **where) as process:
            os.set_blocking(screen, False)

            def has_ended_or_asked():
                discard_output(screen)
                return process.poll() is not None or not has_input(terminal)

            try:
                noctua.wait_until(has_ended_or_asked, LIMIT_S, f"{command} ends")
            finally:
                process.kill()
        if not has_input(terminal):
            return set()
        return {"asks nothing on a terminal", f"exits with {process.returncode} on a terminal"}
    finally:
        os.close(screen)
        os.close(terminal)


def discard_output(screen):
    """A command stands still when its terminal is full."""
    try:
        while os.read(screen, 65536):
            pass
    except BlockingIOError:
        pass


def of_metrics(text):
    facts = {f"{kind} {name}" for name, kind in re.findall(r"^# TYPE (\w+) (\w+)$", text, re.M)}
    for name, labels in re.findall(r"^(\w+)(?:{(.*)})? \S+$", text, re.M):
        facts.add(f"metric {name}")
        for label, value in re.findall(r'(\w+)="(.*?)"', labels):
            facts.add(f"metric {name}{{{label}}}" if label in CHANGING_LABELS else f"metric {name}{{{label}={value}}}")
    return facts


def first_event(reply):
    """The stream never ends, but it begins by repeating the events after Last-Event-ID."""
    while not (line := reply.readline().decode()).startswith("data:"):
        assert line, "the stream of events has ended"
    return line.removeprefix("data:")


def of_path(node, path):
    connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=LIMIT_S * noctua.PATIENCE)
    try:
        connection.request("GET", path, headers={"Last-Event-ID": "1"})
        reply = connection.getresponse()
        kind = reply.getheader("Content-Type", "").partition(";")[0]
        body = first_event(reply) if kind == "text/event-stream" else reply.read().decode()
    finally:
        connection.close()
    headers = {f"header {name}" for name, _ in reply.getheaders() if name.startswith("Noctua-")}
    content = of_metrics(body) if path == "/metrics" else of_documents(body)
    return {f"answers {reply.status}", f"type {kind}", *headers, *content}


def open_alarms(pages):
    """The last page of each incident that hasn't been resolved."""
    last = {page["key"]: page for page in pages}
    return [page for page in last.values() if page["action"] == "trigger"]


def of_alarms(pages):
    """Each with its source."""
    return {(f"alarm {page['alarm']}", fact) for page in open_alarms(pages)
            for fact in ("is open", f"is the incident {page['key']}", *of_json(page))}


def is_type(fact):
    return fact.startswith(tuple(f"{kind} ." for kind in TYPES))


def is_in_empty_list(source, fact, found):
    """Whether the fact is a key inside a list that `found` has from the same source, but without elements, and
    that chance may have left empty."""
    lists = [fact[:match.start()] for match in re.finditer(r"\[\]", fact)] if fact.startswith("key ") else []
    own = {other for other_source, other in found if other_source == source}
    empty = [key for key in lists if key in own and not any(other.startswith(f"{key}[]") for other in own)]
    return any(key.rpartition(".")[2] not in FILLED_LISTS for key in empty)


def is_null_in_list(source, fact, found):
    """Whether the fact is the type of a value in a list, where `found` has no other type. Which values are null there
    depends on chance, such as an election among the events."""
    path = fact.partition(" ")[2]
    return is_type(fact) and "[]" in path and not any((source, f"{kind} {path}") in found for kind in TYPES)


def lost(old, new):
    """Of two sets of (source, fact). A command that ends differently prints another kind of document, and a missing
    alarm has no page. Their keys would only bury that one loss."""
    missing = {(source, fact) for source, fact in old - new if not is_null_in_list(source, fact, new)}
    differs = {source for source, fact in missing if re.fullmatch(r"exits with \d+|is open", fact)}
    return {(source, fact) for source, fact in missing
            if source not in differs or not (fact.startswith("key ") or is_type(fact))}
