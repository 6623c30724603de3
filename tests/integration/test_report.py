"""`report`: its figures against outages whose length the test has measured."""

import datetime
import time

import noctua
import pytest

EAST, WEST = noctua.REGIONS[:2]
EARLIER_S = 2  # on a busy machine, probes may have timed out just before
CLOCKS_S = 0.1  # rounding, and a report's way to the leader


def moment(text):
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def wait_for_outages(group, endings):
    def report():
        found = group.ask("report", "--since", "30d")
        return [outage["ending"] for outage in found["outages"]] == endings and found

    return noctua.wait_until(report, 60, f"the report has the outages {endings}")


@pytest.mark.slow
def test_the_report_measures_an_outage_as_users_had_it(bare_group, world):
    group = bare_group
    # 20 failed probes take 4 s: a report that began with the verdict would be that much short.
    text = group.spec_text(mode="advise", extra="    objectives: {api: {rto: 1s}}\n")
    group.wait_to_lead(group.nodes["n1"])  # it dies with its region
    group.wait_for_level()
    group.apply_spec(text.replace("fall: 3", "fall: 20"))
    group.adopt()
    group.wait_for_health()

    died = time.time()
    world.region(EAST, "refuse")
    group.nodes["n1"].kill()
    group.wait_for_leader()
    noctua.wait_until(lambda: group.events("approval-wanted"), 60, "a person is asked")
    wait_for_outages(group, ["lasts"])
    approved = time.time()
    group.ctl("approve", "nocturnal", "--reason", "INC-7 | <b>")
    report = wait_for_outages(group, ["moved"])
    assert world.dig() == [noctua.ADDRESSES[WEST]]
    served = time.time()

    outage, (figures,) = report["outages"][0], report["services"]
    suspected = min(e["wall_ms"] for e in group.ask("history")["events"] if e["kind"] == "suspect") / 1000
    assert died - EARLIER_S <= moment(outage["began_at"]) <= suspected - 3
    assert approved - CLOCKS_S <= moment(outage["ended_at"]) <= served + CLOCKS_S
    lasted_ms = round((moment(outage["ended_at"]) - moment(outage["began_at"])) * 1000)
    assert figures["mttr_ms"] == figures["down_ms"] == outage["lasted_ms"] == lasted_ms
    assert figures["is_cut"] and figures["objectives"][0]["result"] == "MISSED"

    shown = group.ctl("report", "--since", "30d").stdout
    assert "reach back only to" in shown and f"move {outage['epoch']} to {WEST}" in shown, shown
    assert "| nocturnal | api.rto | 1.0s |" in group.ctl("report", "-o", "markdown").stdout
    group.wait_for_end()
    draft = group.ctl("report", "--move", str(outage["epoch"])).stdout
    for words in (f"failover from {EAST} to {WEST}", "Users were served again at", "and it was missed",
                  r"approved by alice: INC-7 \| \<b>", "| target_healthy |", f"n2 sees {EAST} down", "| leader |"):
        assert words in draft, draft
    for arguments, words in ((("report", "--move", "99"), "no move of nocturnal with epoch 99"),
                             (("report", "--move", "1", "--since", "1d"), "not both"),
                             (("status", "-o", "markdown"), "only report has markdown")):
        done = group.ctl(*arguments, check=False)
        assert done.returncode == 2 and words in done.stderr, done
