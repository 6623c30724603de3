"""Reads the pages of the manual: their code blocks, inline code, links and anchors."""

import re
import textwrap

import noctua

DOCS = noctua.ROOT / "docs"
MANUAL = sorted(DOCS.rglob("*.md"))
# The pages that users read, and whose commands and examples must be right.
PAGES = [*MANUAL, *(noctua.ROOT / folder / "README.md" for folder in (".", "deploy/nocturnal", "tests"))]
BLOCK = re.compile(r"^ *```(\S*)\n(.*?)^ *```", re.M | re.S)


def read(name):
    return (DOCS / name).read_text()


def blocks(text):
    """(kind, code) of each code block."""
    return [(kind, textwrap.dedent(code)) for kind, code in BLOCK.findall(text)]


def examples(text, kind):
    found = [code for its_kind, code in blocks(text) if its_kind == kind]
    assert found, f"no block of the kind {kind}"
    return found


def section(text, heading):
    """The text below a heading, up to the next heading of the same or a higher level."""
    without_comments = BLOCK.sub(lambda block: block[0].replace("#", " "), text)
    start = re.search(rf"^(#+) {re.escape(heading)}\n", without_comments, re.M)
    assert start, f"no heading '{heading}'"
    end = re.compile(rf"^#{{1,{len(start[1])}}} |\Z", re.M).search(without_comments, start.end())
    return text[start.end():end.start()]


def spans(text):
    """The code between backticks, outside the blocks."""
    return [" ".join(span.replace(r"\|", "|").split()) for span in re.findall(r"`([^`]+)`", BLOCK.sub("", text))]


def anchors(page):
    """As GitHub makes them from headings."""
    headings = re.findall(r"^#+ (.+)$", BLOCK.sub("", page.read_text()), re.M)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def leads_somewhere(link, page, folder):
    """Whether a link on this page, relative to this folder, names a file and an anchor that exist."""
    name, _, anchor = link.partition("#")
    target = folder / name if name else page
    return target.exists() and (not anchor or anchor in anchors(target))


def broken_links(page):
    links = re.findall(r"\]\(([^)\s:]+)\)", BLOCK.sub("", page.read_text()))
    return [link for link in links if not leads_somewhere(link, page, page.parent)]
