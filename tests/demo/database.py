"""The story of `DB=postgres make demo`: us-east-1 dies with the primary of two real Patroni clusters."""

import contextlib
import time

import namespace
import noctua
import postgres
import simulated
from common import DEAD, NEW, keep_running, run_ctl, running_group, say
from outage import check_fences

STALL_S = 1


def show_failover(group, site, pair):
    """Returns the number of lost rows."""
    with postgres.Writers([pair.east.sql, pair.west.sql], count=1) as writers:
        say(f"\n*** A client writes. Replication stalls for {STALL_S} s, and then {DEAD} dies ***")
        pair.east.stall()
        time.sleep(STALL_S)
        died_at = time.time()
        pair.east.kill()
        site.kill(DEAD)
        group.nodes["n1"].kill()
        group.wait_for_active(NEW, 90)
        group.wait_for_end()
        writers.wait_for_more()
    run_ctl(group, "status", "nocturnal")
    run_ctl(group, "history")
    check_fences(group, site, group.service()["epoch"])
    lost = writers.lost_in(pair.west)
    span = died_at - min((at for at, _, row in writers.acknowledged if row in lost), default=died_at)
    bound = group.ask("history")["moves"][0]["lost_ms"] / 1000
    say(f"\nThe client committed again after {writers.longest_pause(died_at):.1f} s. Of {len(writers.acknowledged)} "
        f"acknowledged rows, {len(lost)} are lost: those of the last {span:.1f} s. Noctua's bound is {bound:.1f} s.")
    assert span <= bound, "more is lost than `history` says"
    return len(lost)


def play(directory, variant):
    with contextlib.ExitStack() as running:
        say("Two Patroni clusters start, 70 ms apart ...")
        pair = running.enter_context(postgres.running(directory / "postgres"))
        site = simulated.Site(directory, variant, running)
        site.page = namespace.publish(site.group.nodes["n3"].http_port)
        for node in site.group.nodes.values():
            with open(node.config, "a", encoding="utf-8") as config:
                config.write(f"programs: {pair.programs}\n")
        group = running.enter_context(running_group(site, variant.keep))
        say("This demo's timers are shortened: it confirms an outage for 3s, not for 30s.")
        group.apply_spec(site.spec(variant, "3s", postgres.SPEC.format("")))
        group.adopt()
        noctua.wait_until(lambda: group.ctl("plan", "nocturnal", "--to", NEW, check=False).returncode == 0, 60,
                          "the standby's lag is known")
        run_ctl(group, "status", "nocturnal")
        lost = show_failover(group, site, pair)
        say(f"\nDone: the region died, and PostgreSQL was promoted in {NEW}. The failover lost {lost} rows.")
        site.show_user(NEW)
        if variant.keep:
            variables = {"NOCTUA_ENDPOINTS": ",".join(node.api for node in group.nodes.values()),
                         "NOCTUA_TLS": group.user("alice")}
            keep_running([f"{namespace.write_entrance(directory, variables, [noctua.NOCTUACTL.parent])}    "
                          "# in another terminal: a shell in the namespace, for all that follows",
                          "noctuactl status nocturnal; noctuactl ready nocturnal",
                          f"psql -h 127.0.0.1 -p {pair.west.sql} -U postgres -c 'select count(*) from rows'"])
