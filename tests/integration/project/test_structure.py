"""Left may not include right: what each module's include path shows, and what core touches."""

import collections
import json
import re
import shlex
import subprocess
from pathlib import Path

import noctua
import pytest

# module: the modules that it may use besides base and core (docs/internals/architecture.md)
USES = {
    "codec": set(),
    "config": {"codec"},
    "program": set(),
    "poller": set(),
    "net": {"codec"},
    "mongo": {"config", "net"},
    "http": set(),
    "replica": {"codec", "net"},
    "probe": {"config", "net", "mongo", "http", "aws", "readings", "poller"},
    "notify": {"codec", "config", "net", "http", "replica", "explain", "readings", "poller"},
    "aws": {"config", "http"},
    "driver": {"config", "net", "mongo", "http", "aws"},
    "executor": {"codec", "config", "mongo", "http", "aws", "driver", "readings", "program", "poller"},
    "watch": {"config", "mongo", "net", "http", "aws", "driver", "readings", "program", "poller"},
    "readings": {"config"},
    "explain": {"codec", "config", "readings"},
    "handover": {"codec", "config", "net", "replica", "explain", "readings"},
    "endpoints": {"codec", "config", "net", "replica", "explain", "readings"},
    "operators": {"codec", "config", "net", "explain", "readings", "handover"},
}
LEFT = {"base": set(), "core": {"base"}, **{module: uses | {"base", "core"} for module, uses in USES.items()}}

CORE_MAY_INCLUDE = {"assert.h", "stddef.h", "stdint.h", "string.h"}


def shown_modules(command):
    """Modules whose headers an include path of this compile command shows."""
    found = set()
    for word in shlex.split(command):
        match = re.search(r"-I.*coordinator/(\w+)(?:/\w+)?/include$", word)
        if match:
            found.add(match.group(1))
    return found


@pytest.mark.parametrize("module", LEFT)
def test_include_path_shows_only_what_is_left(module):
    commands = json.loads((noctua.BUILD / "compile_commands.json").read_text())
    seen = 0
    for entry in commands:
        path = (Path(entry["directory"]) / entry["file"]).resolve()
        if not entry["output"].startswith(f"coordinator/{module}/"):
            continue
        seen += 1
        extra = shown_modules(entry["command"]) - LEFT[module] - {module}
        assert not extra, f"{path.name} could include {sorted(extra)}"
    assert seen > 0


FLOORS = ["words", "judge", "ready", "outlook", "concerns", "documents"]  # of explain/, from the bottom


@pytest.mark.parametrize("floor", FLOORS)
def test_no_floor_of_explain_calls_upwards(floor):
    def symbols(name, option):
        library = noctua.BUILD / f"coordinator/explain/libexplain_{name}.a"
        listed = subprocess.run(["nm", "-g", "-j", option, library], capture_output=True, text=True, check=True)
        return set(listed.stdout.split())

    above = set().union(*(symbols(name, "--defined-only") for name in FLOORS[FLOORS.index(floor) + 1:]))
    used = symbols(floor, "--undefined-only")
    assert used and not used & above


def test_only_the_outlook_asks_what_happens_next():
    asking = {path.parent.name for path, text in product_code().items()
              if re.search(r"[ !(](?:outage_judge|course_judge|readiness_judge|promise_of_move)\(facts", text)}
    assert asking == {"outlook"}


def test_only_the_command_line_calls_setup():
    including = {str(path) for path, text in product_code().items() if '#include "setup/' in text}
    assert {path for path in including if "/setup/" not in path} == {"coordinator/main/main.c"}


def test_the_next_version_has_every_file_that_names_its_level():
    """The other files are compiled once, for both versions."""
    commands = json.loads((noctua.BUILD / "compile_commands.json").read_text())
    of_next = {(Path(entry["directory"]) / entry["file"]).resolve()
               for entry in commands if "-DNOCTUA_NEXT" in entry["command"]}
    named = {path for path in (noctua.ROOT / "coordinator").rglob("*.c")
             if re.search("FEATURE_LEVEL_NEWEST|NOCTUA_NEXT", path.read_text())}
    assert named
    assert named <= of_next


def test_core_touches_nothing_outside():
    for path in (noctua.ROOT / "coordinator" / "core").rglob("*.[ch]"):
        for line in path.read_text().splitlines():
            match = re.match(r'\s*#\s*include\s+<([^>]+)>', line)
            assert not match or match.group(1) in CORE_MAY_INCLUDE, f"{path.name}: {line}"
            code = re.sub(r'/\*.*|^\s*\*.*|"[^"]*"', "", line)
            called = re.search(
                r"\b(malloc|calloc|realloc|free|time|clock_gettime|rand|random|printf)\s*\(", code
            )
            assert not called, f"{path.name}: {line}"
            assert not re.search(r"\b(float|double)\b", code), f"{path.name}: {line}"


def test_messages_take_their_commands_from_the_table():
    """A command that a message names is a row of base/advice.def, which a test types. Between
    backticks it is documentation; usage and completion are made from the commands themselves."""
    itself = {"advice.c", "completion.c", "help.c", "reference.c", "parse.c"}
    files = [p for part in ("coordinator", "client") for p in (noctua.ROOT / part).rglob("*.c")]
    assert len(files) > 100
    for path in files:
        code = re.sub(r"/\*.*?\*/", "", path.read_text(), flags=re.S)
        for text in re.findall(r'"((?:[^"\\\n]|\\.)*)"', code):
            named = re.search(r"(?<![`(])noctuactl (?!is )[a-z]", text)
            assert path.name in itself or not named, f"{path.name}: {text}"


def product_code():
    """The product's sources without their comments, by path from the root."""
    return {path.relative_to(noctua.ROOT): re.sub(r"/\*.*?\*/", "", path.read_text(), flags=re.S)
            for part in ("coordinator", "client", "proto") for path in (noctua.ROOT / part).rglob("*")
            if path.suffix in (".c", ".h", ".def", ".proto", ".build")}


def test_no_feature_level_is_compared_with_a_number():
    """A number doesn't say which rule is meant. Name the rule in core/features.def, and ask state_has or level_has."""
    level, compares = r"\b(?:\w+_)?level\b", r"\s*(?:[<>]=?|[=!]=)\s*"
    forms = [rf"{level}\)*{compares}\(*\d",
             rf"{level}\)*{compares}\([^;?]*\?\s*\d",
             rf"\b\d+[uU]?{compares}\(*(?:\w+(?:\([^()]*\))?(?:->|\.))*{level}",
             r"\b(?:state_has|level_has|level_adds)\((?:[^(),]|\([^()]*\))*,\s*\d"]
    found = [f"{path}: {match[0]}" for path, text in product_code().items()
             for match in re.finditer("|".join(forms), text)]
    assert not found, "\n".join(found)


# Apply shares these rules with the leader, so they must give an old log's answers too. Add none: give the new rule a
# field in an entry instead.
RULES_WITH_A_PAST = {"capacity.c", "lease.c", "move.c", "pending.c", "plan.c", "run_table.c", "schedule.c",
                     "spec_levels.c", "mongo/count.c", "mongo/judge.c", "recent_moves.c", "standing.c"}


def find_outside_apply(pattern):
    """Returns the product's files that match, apart from those of apply and of core/past."""
    return {str(path) for path, text in product_code().items()
            if re.search(pattern, text) and not re.match(r"coordinator/core/(apply|past)/", str(path))}


def test_only_apply_includes_the_past():
    assert find_outside_apply(r'#include "[^"]*past/') == {f"coordinator/core/{name}" for name in RULES_WITH_A_PAST}


def test_living_code_asks_for_no_level_up_to_the_floor():
    """A static assertion in core/features.h keeps such features out of the public table."""
    past = re.findall(r"^X\((\w+),", (noctua.ROOT / "coordinator/core/past/features.def").read_text(), re.M)
    assert past
    assert not find_outside_apply(rf"\bFEATURE_({'|'.join(past)})\b")
    # These two tell at which level a move began.
    assert not {path for path in find_outside_apply(r"\bexecution_(is_ruled|has_stages)\b")
                if not path.startswith("coordinator/core/")}


def test_the_guard_sees_each_condition_of_an_old_level():
    """tests/unit/released/conditions.h sees neither a plain read of a field, nor the callers of past/rules.c."""
    code = {str(path): text for path, text in product_code().items()}
    read = r"^(?! *assert\().*(->|\.)(is_ruled|has_stages)\b(?! = )"
    assert {path for path, text in code.items() if re.search(read, text, re.M)} == {
        "coordinator/core/include/core/execution.h"}
    rules = re.findall(r"^bool (past_\w+)\(", code["coordinator/core/past/rules.c"], re.M)
    callers = "".join(text for path, text in code.items() if not re.search(r"/past/(rules\.c|past\.h)$", path))
    assert rules
    assert [rule for rule in rules if callers.count(f"{rule}(") != 1] == []


def test_a_kind_of_zone_stays_in_its_folder():
    """Outside the drivers, only the files that CONTRIBUTING.md lists name it. So the executor doesn't, and
    neither does the code that all zones share. aws/ and the table of partitions are left out: they know the address
    of each AWS service."""
    table = Path("coordinator/core/include/core/target_kinds.def")
    kinds = re.findall(r"^X\(\d+, \w+, (\w+),.*, ZONE,", (noctua.ROOT / table).read_text(), re.M)
    section = (noctua.ROOT / "CONTRIBUTING.md").read_text().split("### Adding a kind of target")[1].split("\n## ")[0]
    listed = [Path(name if name.startswith("proto/") else f"coordinator/{name}")
              for name in re.findall(r"^\| `(\S+)` \|", section, re.M)]
    assert kinds
    assert 0 < len(listed) <= 5
    assert all((noctua.ROOT / path).exists() for path in listed)
    for kind in kinds:
        name = re.compile(rf"\bKIND_{kind}\b|\b{kind}_\w|struct {kind}\b|\b{kind}(/\w+)?\.h\b", re.I)
        naming = [path for path, text in product_code().items() if name.search(text)]
        assert any(path.parent.name == kind for path in naming)
        for path in naming:
            of_a_driver = path.parts[1] == "driver" and not any(part.startswith("zone") for part in path.parts)
            of_aws = path.parts[1] == "aws" or path.name == "aws_partition.h"
            assert of_a_driver or of_aws or path in listed, f"{path} names {kind}"


def test_a_kind_of_capacity_stays_in_its_folder():
    """Outside its folder, the code of at most four files names it (CONTRIBUTING.md)."""
    table = (noctua.ROOT / "coordinator/core/include/core/target_kinds.def").read_text()
    kinds = re.findall(r"^X\(\d+, \w+, (\w+),", re.sub(r"#ifndef.*?#endif", "", table, flags=re.S), re.M)
    assert len(kinds) >= 3
    code = product_code()
    for kind in kinds:
        name = re.compile(rf"""\bKIND_{kind.upper()}\b|\b{kind}_\w|\w_{kind}\b|["']{kind}["']|\b{kind}/\w+\.[ch]\b""")
        outside = [str(path) for path, text in code.items() if path.parent.name != kind and name.search(text)]
        assert 0 < len(outside) <= 4, (kind, outside)


def test_every_golden_file_has_its_test():
    """A unit test finds unused texts in its file, but only if it still asks for one (tests/unit/runner/golden.h)."""
    files = list((noctua.ROOT / "tests/unit").glob("*/golden/*"))
    assert files
    for file in files:
        test = file.parents[1] / f"test_{file.stem}.c"
        assert test.exists() and "golden(" in test.read_text(), f"no test reads {file}: delete it"


def test_the_rows_of_the_rule_keep_their_numbers():
    """Stored history names a row by its number."""
    pinned = re.findall(r"^(\d+) (\w+)$", (noctua.ROOT / "tests/unit/core/rule_row_numbers.txt").read_text(), re.M)
    rows = re.findall(r"^[A-Z]+\((\d+), (\w+),", (noctua.ROOT / "coordinator/core/rule/rows.def").read_text(), re.M)
    assert len(dict(pinned)) == len(pinned)
    assert rows and set(rows) - set(pinned) == set()


def test_the_chart_has_the_version_of_the_product():
    version = re.search(r"^ *version: '(.*)',$", (noctua.ROOT / "meson.build").read_text(), re.M).group(1)
    chart = (noctua.ROOT / "deploy" / "helm" / "noctua" / "Chart.yaml").read_text()
    assert re.findall(r"^(?:version|appVersion): (.*)$", chart, re.M) == [version, version]


def test_the_web_page_names_every_kind_of_step():
    table = (noctua.ROOT / "coordinator/core/include/core/steps.def").read_text()
    page = (noctua.ROOT / "coordinator/endpoints/page/operation.js").read_text()
    kinds = re.findall(r'^X\(\d+, \w+, "(\w+)"', table, re.M)
    titled = re.findall(r'^    (\w+): "', page, re.M)
    assert len(kinds) > 10 and [kind for kind in kinds if kind not in titled] == []


def test_stored_messages_are_read_through_the_ports_filter():
    """A marked text may quote another system, and so may some plain strings of the state and of the nodes' reports.
    So each read of such characters is counted here. The first two files are the port's filter (explain/shown_text.h),
    and the port shows nothing that the others make of them. runs.c and tries.c pass a marked text to that filter.
    ending.c reads a move's `cause`, which is a number of core/reasons.def."""
    allowed = {"shown_text.c": 8, "withheld.c": 3, "history.c": 9, "explain.c": 2, "target_advice.c": 4, "reach.c": 3,
               "report.c": 2, "programs.c": 1, "group.c": 3, "ending.c": 1, "nodes.c": 1, "runs.c": 1, "tries.c": 1}
    found = collections.Counter()
    for path in (p for module in ("explain", "endpoints") for p in (noctua.ROOT / "coordinator" / module).rglob("*.c")):
        code = re.sub(r"/\*.*?\*/", "", path.read_text(), flags=re.S)
        found[path.name] += len(re.findall(
            r"(?:->|\.)(?:whole|detail|cause|held_error|unserved|certificate_trouble)\b(?!\[0\]| [!=]=)", code))
    assert +found == allowed, "use TEXT_OF or DETAIL_OF"
    headers = "".join(path.read_text() for path in (noctua.ROOT / "coordinator/core/include/core").glob("*.h"))
    members = set(re.findall(r"^    char (?:.*, )?(\w+)\[REASON_SIZE\];", headers, re.M))
    # `words` is only in the leader's readings, `reason` is a person's, and `plan` holds the names of steps.
    assert members == {"detail", "cause", "held_error", "unserved", "words", "reason", "plan",
                       "certificate_trouble"}, "count the new one"


def test_a_marked_text_is_changed_only_as_a_whole():
    """After a write into its characters, the old length of our own words would count for the new text."""
    written = re.compile(r"(?:TEXT_COPY|TEXT_APPEND|text_copy|text_append|text_make_line|snprintf|memcpy|strcpy)"
                         r"\(\s*[^,;()]*(?:\.|->)whole\b|(?:\.|->)whole\[[^]]*\] = ")
    paths = [path for path in (noctua.ROOT / "coordinator").rglob("*.c") if written.search(path.read_text())]
    assert [path.name for path in paths] == ["marked_text.c"]


def test_libcurl_still_begins_its_messages_as_the_port_expects():
    """The port withholds a reworded message, and an operator then misses its cause."""
    libraries = subprocess.run(["ldd", noctua.NOCTUAD], capture_output=True, text=True, check=True).stdout
    libcurl = Path(re.search(r"libcurl\S* => (\S+)", libraries)[1]).read_bytes().decode("latin-1")
    client = (noctua.ROOT / "coordinator/http/client.c").read_text()
    table = re.search(r"curl_beginnings\[\] = \{(.*?)\};", client, re.S)
    always, sometimes = (re.findall(r'"(.*)"', part) for part in table[1].split("/* Each version of libcurl"))
    assert len(always) > 5
    for phrase in always:
        assert phrase in libcurl or f"%s {phrase.partition(' ')[2]} after" in libcurl, phrase
    assert any(phrase in libcurl for phrase in sometimes)
