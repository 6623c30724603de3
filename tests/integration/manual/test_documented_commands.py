"""Every command and option that the docs name exists, also where a sentence names only a part of a command.
Whole commands go through the parser in test_documented_examples.py."""

import re
import subprocess

import manual
import noctua
import pytest
from test_reference import commands_and_options, ctl

OPTION = r"(?<![\w-])--[a-z][a-z-]*"


@pytest.fixture(scope="module", name="known")
def known_words():
    """Each command with all options that it takes."""
    everywhere = set(re.findall(OPTION, ctl("--help").stdout.partition("Options of every command:")[2]))
    known = {command: own | everywhere for command, own in commands_and_options().items()}
    for program in (noctua.NOCTUAD, noctua.HOLD, noctua.RDS):
        shown = subprocess.run([program, "--help"], capture_output=True, text=True, check=True).stdout
        known[program.name] = set(re.findall(OPTION, shown))
    return {**known, "": everywhere}


def typed_lines(page):
    """(text, whether it is surely for noctuactl): what follows `noctuactl`, and other code between backticks."""
    page = re.sub(r" *\\\n *", " ", page)
    blocks = re.findall(r"^ *```.*?^ *```", page, re.M | re.S)
    spans = re.findall(r"`([^`]+)`", re.sub(r"^ *```.*?^ *```", "", page, flags=re.M | re.S))
    for code in [*"\n".join(blocks).splitlines(), *(" ".join(span.split()) for span in spans)]:
        code = re.sub(r'"[^"]*"', "TEXT", code)
        for text in re.findall(r"\bnoctuactl +(?=([a-z-].*?)(?:noctuactl|  |[|#;>)]|$))", code):
            yield text, True
        if "noctuactl" not in code and (code in spans or code.lstrip().startswith("noctuad ")):
            yield code.strip(), False


def faults_of(text, is_sure, known):
    named = [c for c in known if c and re.match(rf"{c}(?![\w:=-])", text)]
    command = max(named, key=len, default="")
    options = set(re.findall(OPTION, text))
    first, second, *_ = [*text.split(), "", ""]
    is_group = any(c.startswith(f"{first} ") for c in known)
    if is_group and len(command) <= len(first) and re.fullmatch("[a-z]+", second):
        return [f"no command '{first} {second}'"] if is_sure or command or options else []
    if not command and first.startswith("--") and not is_sure:
        return sorted(options - set().union(*known.values()))
    if not command and not first.startswith("-"):
        return [f"no command '{first}'"] if is_sure and not is_group else []
    return [f"'{command}' takes no {option}" for option in sorted(options - known[command])] if command else []


def faults_in(page, known):
    return [fault for text, is_sure in typed_lines(page) for fault in faults_of(text, is_sure, known)]


def test_the_docs_name_only_what_exists(known):
    faults = {page.name: found for page in manual.PAGES if (found := faults_in(page.read_text(), known))}
    assert not faults
    assert sum(is_sure for page in manual.PAGES for _, is_sure in typed_lines(page.read_text())) > 80


@pytest.mark.parametrize("page, fault", [
    ("See `noctuactl history --events`.", "'history' takes no --events"),
    ("See `history --events`.", "'history' takes no --events"),
    ("```\n$ noctuactl veto shop \\\n  --to x\n```", "'veto' takes no --to"),
    ("Type `noctuactl failback shop`.", "no command 'failback'"),
    ("Type `noctuactl spec show`.", "no command 'spec show'"),
    ("Type `runs cancel 7`.", "no command 'runs cancel'"),
    ("Add `--quickly`.", "--quickly"),
    ("```\nnoctuad --check-all\n```", "'noctuad' takes no --check-all"),
])
def test_a_wrong_page_is_found(known, page, fault):
    assert faults_in(page, known) == [fault]
