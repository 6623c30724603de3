"""Whatever works with the last release works with this version. tests/released/README.md describes the test."""

import re
from collections import namedtuple

import facts
import noctua
import offered
import pytest
import released
import script
from side import Version
from story import Story

THIS = Version(noctua.NOCTUAD, noctua.NOCTUACTL, noctua.FEATURE_LEVEL)

# A result of the last release that was changed on purpose, because it harmed users. `loss` is a regular expression
# for "STAGE: SOURCE: FACT". Nothing else belongs here: mend every other loss.
Correction = namedtuple("Correction", "loss harm")

CORRECTIONS = []


def text_of(loss):
    return f"{loss.stage}: {loss.source}: {loss.fact}"


@pytest.mark.slow
def test_nothing_is_lost(own_network, tmp_path):
    def is_corrected(loss):
        return any(re.fullmatch(correction.loss, text_of(loss)) for correction in CORRECTIONS)

    last = Version(released.noctuad(), released.noctuactl(), released.LEVEL)
    losses = Story(last, THIS, tmp_path, is_corrected).play()
    lost = sorted(text_of(loss) for loss in losses if not is_corrected(loss))
    assert not lost, f"{released.LAST.name} did this, and this version doesn't:\n" + "\n".join(lost)
    unused = [correction.loss for correction in CORRECTIONS
              if not any(re.fullmatch(correction.loss, text_of(loss)) for loss in losses)]
    assert not unused, "these corrections match no loss, and could only hide a new one"


@pytest.mark.parametrize("read, old, new, lost", [
    (facts.of_documents, '{"a": [{"b": 1}]}', '{"a": [{"b": null, "c": 2}], "d": 3}', set()),
    (facts.of_documents, '{"a": [{"b": 1}]}', '{"a": [{"c": 1}]}', {"key .a[].b"}),
    (facts.of_documents, '{"a": [{"b": 1}]}', '{"a": [{"b": "1"}]}', {"number .a[].b"}),
    (facts.of_documents, '{"a": 1}', '{"a": "1"}', {"number .a"}),
    (facts.of_documents, '{"a": 1}', '{"a": 1}\nDone.', {"prints nothing but JSON"}),
    (facts.of_metrics, 'a{gate="x"} 1\nb 1', 'a{gate="y"} 0', {"metric a{gate=x}", "metric b"}),
])
def test_what_counts_as_a_loss(read, old, new, lost):
    old, new = ({("command", fact) for fact in read(text)} for text in (old, new))
    assert {fact for _, fact in facts.lost(old, new)} == lost


@pytest.mark.parametrize("name, is_chance", [("errors", True), ("services", False)])
def test_only_some_lists_are_empty_by_chance(name, is_chance):
    assert facts.is_in_empty_list("command", f"key .{name}[].b", {("command", f"key .{name}")}) == is_chance


def test_a_command_cannot_be_forgotten():
    """This version is the next release, so the script must already type all its commands."""
    ours = offered.commands(THIS.noctuactl, THIS.noctuad)
    assert script.forgotten(ours, ours) == set()
    more = ours | {"noctuactl runs pause": offered.Usage(1, set())}
    assert script.forgotten(more, more) == {"noctuactl runs pause"}
