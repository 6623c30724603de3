"""The manual as a whole: its links in the source and as installed, and its lists of the code's words."""

import re
import subprocess

import manual
import noctua
import pytest

SOURCE_FOLDERS = [".ci", "client", "coordinator", "deploy", "docs", "jepsen", "proto", "tests"]
NOT_SOURCE = {"node_modules", "corpus", "__pycache__"}
# A page of the manual, as messages and comments name it, perhaps with an anchor or a heading in quotes.
NAMED_PAGE = re.compile(r'\bdocs/([\w/-]+\.md)(#[\w-]+)?(?:, \\?"([^"\\]+))?')
# What messages, generated files and scripts of the releases name.
RELEASED_LINKS = [
    "operate.md#damaged-data", "operate.md#the-quorum-is-lost-for-good", "reference/configuration.md",
    "reference/limits.md", "security.md", "start.md#if-something-fails", "topics/aws.md#discard-the-group",
    "topics/databases.md", "topics/dns.md#an-own-zone", "topics/dns.md#the-latch", "topics/messages.md",
    "topics/mongodb.md", "topics/mongodb-recovery.md#by-hand", "topics/old-groups.md#undo-a-mistaken-recovery",
    "topics/old-groups.md#an-upgrade-that-waits",
]


def test_links_between_pages_lead_somewhere():
    others = ("*.md", "tests/*.md", "tests/*/*.md", "jepsen/*.md")
    pages = {*manual.PAGES, *(page for where in others for page in noctua.ROOT.glob(where))}
    broken = [f"{page.relative_to(noctua.ROOT)}: {link}" for page in pages for link in manual.broken_links(page)]
    assert len(pages) > 30 and not broken


@pytest.fixture(scope="module", name="installed")
def installed_documents(tmp_path_factory):
    """The folder that the package has as /usr/share/doc/noctua."""
    root = tmp_path_factory.mktemp("installed")
    subprocess.run(["meson", "install", "-C", noctua.BUILD, "--no-rebuild", "--quiet", "--tags", "doc",
                    "--destdir", root], check=True, timeout=60)
    (folder,) = root.rglob("share/doc/noctua")
    return folder


def test_every_link_works_in_the_installed_manual(installed):
    pages = sorted(installed.rglob("*.md"))
    assert {installed / page.relative_to(noctua.ROOT) for page in manual.MANUAL} < set(pages)
    assert not [f"{page.relative_to(installed)}: {link}" for page in pages for link in manual.broken_links(page)]


def test_the_files_that_the_manual_names_are_installed(installed):
    named = {name for page in manual.PAGES for name in re.findall(r"/usr/share/doc/noctua/([\w/.-]*\w)",
                                                                  page.read_text())}
    assert named and not [name for name in named if not (installed / name).exists()]


def test_every_page_can_be_reached_from_the_readme():
    reached, waiting = set(), [noctua.ROOT / "README.md"]
    while waiting:
        page = waiting.pop()
        if page not in reached and page.exists():
            reached.add(page)
            waiting += [(page.parent / name).resolve() for name in re.findall(r"\]\(([\w./-]+\.md)", page.read_text())]
    assert not set(manual.MANUAL) - reached


def missing_pages(text):
    text = re.sub(r"\n *[*#]? ", " ", text)
    missing = []
    for name, anchor, heading in NAMED_PAGE.findall(text):
        link = name + (anchor or (heading and "#" + re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")))
        if not manual.leads_somewhere(link, None, manual.DOCS):
            missing.append(link)
    return missing


def test_every_page_that_a_file_names_exists():
    """Messages of the programs, comments, the Helm chart and the examples all name pages."""
    files = [*noctua.ROOT.glob("*"), *(path for folder in SOURCE_FOLDERS for path in (noctua.ROOT / folder).rglob("*"))]
    texts = {str(path.relative_to(noctua.ROOT)): path.read_bytes() for path in files
             if path.is_file() and not NOT_SOURCE & set(path.relative_to(noctua.ROOT).parts)}
    texts = {name: text.decode() for name, text in texts.items() if b"docs/" in text and b"\0" not in text}
    missing = {name: pages for name, text in texts.items() if (pages := missing_pages(text))}
    assert len(texts) > 50 and not missing


def test_the_links_that_released_programs_print_still_work():
    assert not missing_pages(" ".join(f"docs/{link}" for link in RELEASED_LINKS))


def test_a_missing_page_or_heading_is_found():
    text = '(F/gone.md) F/spec.md#gone F/spec.md#2-dns F/spec.md, "Check and apply" F/spec.md,\n * "Gone too"'
    assert missing_pages(text.replace("F/", "docs/")) == ["gone.md", "spec.md#gone", "spec.md#gone-too"]


def test_the_table_of_alarms_is_current():
    table = subprocess.run([noctua.BUILD / "tests/manual/alarm-table"], capture_output=True, text=True, check=True)
    assert f"\n\n{table.stdout}\n" in manual.read("reference/alarms.md"), "make reference"


def test_the_table_has_each_concern_and_alarm():
    rows = [[cell.strip() for cell in line.split("|")[1:4]]
            for line in manual.read("reference/alarms.md").splitlines() if re.match(r"\|( \|)? `", line)]
    documented = {(word, level.upper(), alarm.strip("`").upper() or "NONE")
                  for names, alarm, level in rows for word in manual.spans(names)}
    concerns = (noctua.ROOT / "coordinator/explain/concerns/concerns.c").read_text()
    assert documented == set(re.findall(r'ROW\("(.+?)", +\w+, +(\w+), +(\w+),', concerns))
    alarms = (noctua.ROOT / "coordinator/base/include/base/alarms.def").read_text()
    assert sorted(alarm for _, alarm, _ in rows if alarm) == sorted(
        f"`{word}`" for word in re.findall(r'^X\(\w+, "(\w+)"', alarms, re.M))


def test_every_state_of_a_service_is_listed():
    code = (noctua.ROOT / "coordinator/explain/outlook/include/explain/outlook.h").read_text()
    states = set(re.findall(r'X\(\w+, "([a-z-]+)"\)', code))
    listed = manual.spans(manual.section(manual.read("reference/alarms.md"), "Service states"))
    assert len(states) > 10 and not states - set(listed)


def test_every_row_of_ready_is_listed():
    code = "".join(path.read_text() for path in (noctua.ROOT / "coordinator/explain/ready").glob("*.c"))
    rows = set(re.findall(r'\bready_\w+\(\s*ready, "([^"]+)"', code))
    assert len(rows) > 30 and not rows - set(manual.spans(manual.read("reference/ready.md")))
