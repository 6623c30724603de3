"""The demo's story: us-east-1 dies, and the group moves the service, or says that it would have.

The story has two parts that the variants exchange. The *site* is how users reach the service: its zone, name
servers and web servers (simulated.py or real_dns.py). The *backend* is its replica set and Deployment (backend.py).
"""

import contextlib
import time

import backend as backends
import noctua
import real_dns
import simulated
import timeline
from common import DEAD, NEW, keep_running, run_ctl, running_group, say


def start_service(group, site, backend, variant):
    confirm = "5s" if variant.real_servers else "3s"
    say(f"This demo's timers are shortened: it confirms an outage for {confirm}, not for 30s.")
    group.apply_spec(site.spec(variant, confirm, backend.section()))
    backend.wait_for_set(group)
    group.adopt()
    group.wait_for_health()
    backend.wait_for_replicas(group)
    site.finish_setup()
    run_ctl(group, "status")
    if variant.mode == "auto":
        say(f"\n{site.ABOUT_ESTIMATE}")


def kill_region(group, site, backend):
    """Returns the timeline's first row."""
    *most, last = "node n1", *backend.victims, *site.victims
    victims = f"{', '.join(most)} and {last}"
    say(f"\n*** {DEAD} dies, with {victims} ***")
    died_at = time.time()
    site.kill(DEAD)
    group.nodes["n1"].kill()
    backend.kill(DEAD)
    return died_at, "dead", f"{DEAD} is killed"


def check_fences(group, site, epoch):
    """What the zone's own server saw: one adoption, the latch's arming if there is a latch, and one move."""
    fences = site.fences()
    steps = [fence.split("/")[-2].split(".")[1] + "/" + fence.split("/")[-1] for fence in fences]
    dns = [step["name"] for step in group.wait_for_end(epoch=epoch)["steps"]].index("dns")
    expected = ["1/0", *(steps[1:2] if site.has_latch else []), f"{epoch}/{dns}"]
    assert steps == expected, f"effects at the target: {fences}, expected steps {expected}"
    site.check_answer(NEW)
    node = group.wait_for_leader()
    node.wait_to_route_to(NEW)
    assert node.get(f"/services/nocturnal/regions/{DEAD}/active")[0] == 503
    say(f"\n{site.LEDGER} shows that the failover changed the zone exactly once.")


def show_move(group, site, backend, death):
    died_at = death[0]
    group.wait_for_active(NEW, 40)
    backend.add_machines()
    epoch = group.service()["epoch"]
    site.wait_for_move()
    group.wait_for_end(epoch=epoch)
    backend.end_writes()
    events = timeline.events_of(group, epoch)
    timeline.show([death, *timeline.rows_of_group(group, events, epoch, died_at), *backend.rows(events, died_at),
                   *site.rows(events, died_at)], died_at)
    run_ctl(group, "history")
    check_fences(group, site, epoch)
    backend.check_moved(NEW)
    site.report(died_at, NEW)
    by_latch = " A latch moved its users while Route 53 took no changes." if site.has_latch else ""
    return f"the region died, and the service moved{backend.with_data} to {NEW}.{by_latch}"


def show_would_have(group, site, backend, died_at):
    noctua.wait_until(lambda: any(m["kind"] == "would-have" for m in group.ask("history")["moves"]),
                      40, "what it would have done is in history")
    backend.end_writes()
    run_ctl(group, "status")
    run_ctl(group, "explain", "nocturnal")
    run_ctl(group, "history")
    assert len(site.fences()) == 1, "mode observe has touched the target"
    site.check_answer(DEAD)
    say(f"\n{site.LEDGER} shows that the record never changed.")
    backend.check_untouched(died_at)
    site.report(died_at, None)
    return "the region died, and mode observe says what it would have done."


def show_outage(group, site, backend, mode):
    with contextlib.ExitStack() as watching:
        site.watch(watching)
        backend.watch(watching)
        death = kill_region(group, site, backend)
        if mode == "observe":
            return show_would_have(group, site, backend, death[0])
        return show_move(group, site, backend, death)


def show_way_home(group, site, backend):
    """Needs the real servers."""
    say(f"\n*** {DEAD} comes back ***")
    group.nodes["n1"].start()
    backend.revive(DEAD)
    site.revive(DEAD)
    with contextlib.ExitStack() as watching:
        backend.watch(watching)
        noctua.wait_until(lambda: backend.is_set_known(group)
                          and group.ctl("plan", "nocturnal", "--to", DEAD, check=False).returncode == 0,
                          120, f"{DEAD} may take the service back")
        run_ctl(group, "switchover", "nocturnal", "--to", DEAD, "--yes", "--wait", "90", timeout=120)
        backend.end_writes()
    site.fences()  # fails if a step took effect twice
    site.check_answer(DEAD)
    say()
    backend.check_moved(DEAD)
    assert backend.written["alone_lost"] == 0, "the way home has lost writes"
    return " It came home again, and lost no write on that way."


def play(directory, variant):
    with contextlib.ExitStack() as running:
        site = (real_dns if variant.real_dns else simulated).Site(directory, variant, running)
        backend = backends.start(directory, variant, site, running)
        group = running.enter_context(running_group(site, variant.keep))
        start_service(group, site, backend, variant)
        words = show_outage(group, site, backend, variant.mode)
        serving = NEW if variant.mode == "auto" else None
        if serving and variant.real_servers:
            words += show_way_home(group, site, backend)
            serving = DEAD
        say(f"\nDone: {words}")
        site.show_user(serving)
        if variant.keep:
            keep_running([*site.hints(serving), *backend.hints()])
