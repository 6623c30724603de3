"""Whatever works with a release works with this version. tests/released/README.md describes the test."""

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

# A result of these releases that was changed on purpose, because it harmed users. `loss` is a regular expression
# for "STAGE: SOURCE: FACT". Nothing else belongs here: mend every other loss.
Correction = namedtuple("Correction", "releases loss harm")

CORRECTIONS = [
    Correction(
        ["0.6.0.5"],
        r"waiting_for_dns: noctuactl (ready nocturnal|plan nocturnal|failover nocturnal --dry-run): exits with 2.*",
        "In the middle of a move, a monitor got no document, and was told that its own command was wrong. A person "
        "who wanted to fail back was told the same."),
    Correction(
        ["0.6.0.5"],
        r"countdown: noctuactl switchover nocturnal --to \{standby\} --yes --dry-run: exits with 3.*",
        "A script that answered an outage with a switchover was refused, and the users stayed in the dead region."),
    Correction(
        ["0.5.0.4"],
        r"recovery: noctuactl adopt --all --dry-run: exits with 0.*",
        "For a service without DNS, the command trusted the recovered copy, which may be older than the last move. "
        "That could send users to a region with stale data."),
    Correction(
        ["0.3.0", "0.3.0.2"],
        r"\w+: alarm (suspect|moving|blocked|move_stopped): is the incident test/\w+",
        "All services shared one incident for each alarm, so the outage of a second service paged nobody."),
    Correction(
        ["0.3.0", "0.3.0.2"],
        r"no_quorum: noctuactl status nosuch: exits with 2.*",
        "A node without a quorum may lack the newest spec. It told a monitor that a running service didn't exist, "
        "with the exit status of a wrong command, and so hid the lost quorum."),
    Correction(
        ["0.3.0"],
        r"no_quorum: noctuactl (status|explain|history|nodes).*: exits with 0.*",
        "A monitor saw success while the group could move nothing, and took a node's old state for the present."),
]


def text_of(loss):
    return f"{loss.stage}: {loss.source}: {loss.fact}"


def version_of(release):
    return Version(released.noctuad(release), released.noctuactl(release), int(release.suffix[1:]))


@pytest.mark.slow
@pytest.mark.parametrize("release", released.EACH)
def test_nothing_is_lost(own_network, release, tmp_path):
    corrections = [correction for correction in CORRECTIONS if release.name in correction.releases]

    def is_corrected(loss):
        return any(re.fullmatch(correction.loss, text_of(loss)) for correction in corrections)

    losses = Story(release, version_of(release), THIS, tmp_path, is_corrected).play()
    lost = sorted(text_of(loss) for loss in losses if not is_corrected(loss))
    assert not lost, f"{release.name} did this, and this version doesn't:\n" + "\n".join(lost)
    unused = [correction.loss for correction in corrections
              if not any(re.fullmatch(correction.loss, text_of(loss)) for loss in losses)]
    assert not unused, "these corrections match no loss, and could only hide a new one"


@pytest.mark.slow
@pytest.mark.old_release
def test_the_story_finds_what_a_release_has_broken(own_network, tmp_path):
    old, new = released.named("0.5.0"), released.named("0.6.0")
    losses = Story(old, version_of(old), version_of(new), tmp_path, is_corrected=lambda loss: True).play()
    assert set(map(text_of, losses)) >= {
        "waiting_for_dns: noctuactl ready nocturnal: prints JSON",
        "waiting_for_dns: noctuactl ready nocturnal: exits with 3",
        "waiting_for_dns: noctuactl plan nocturnal: prints JSON",
        "countdown: noctuactl unveto nocturnal: asks nothing on a terminal",
        "countdown: noctuactl resume nocturnal: asks nothing on a terminal",
        "countdown: noctuactl unmaintenance {standby} nocturnal: asks nothing on a terminal",
        "countdown: noctuactl switchover nocturnal --to {standby} --yes --dry-run: exits with 0",
    }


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
