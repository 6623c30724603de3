"""One run: start the clients, inflict faults, heal, wait for the recovery, read what is left, and judge."""

import contextlib
import itertools
import json
import random
import re
import shlex
import time
import traceback

import invariants
import load
import noctua
import pymongo.errors

from jepsen import checkers, nemeses, network, picture, workloads, zone
from jepsen.cluster import LAYOUT, SERVING, START_S, Cluster, mongo_version
from jepsen.history import History, select

CALM_S = 10  # between two faults, the system gets at most so long to serve again
OVERTIME_S = 120  # on a slow machine the faults continue until enough has happened, at most so much longer


def wait_for(condition, seconds):
    """Giving up is no error here: the checkers judge."""
    end = time.monotonic() + seconds
    while not (is_true := condition()) and time.monotonic() < end:
        time.sleep(0.5)
    return is_true


def succeed_again(history, *functions):
    """A condition: each of these functions has succeeded since now."""
    since = len(history.lines)
    return lambda: {line["f"] for line in history.lines[since:] if line["type"] == "ok"} >= set(functions)


def inflict_faults(cluster, chosen, seconds, chance):
    """The first round is always whole, so that a run has every fault of its nemeses."""
    history = cluster.history
    end = history.now() + seconds

    def is_enough():
        return history.now() >= end + OVERTIME_S or (
            history.now() >= end and checkers.judge(checkers.activity, history.operations()).holds)

    is_first = True
    while is_first or not is_enough():
        for strikes in nemeses.one_round(chosen, chance):
            wait_for(succeed_again(history, "cas", "write", "lease"), CALM_S)
            if not is_first and history.now() >= end and wait_for(is_enough, 2 * CALM_S):
                return
            time.sleep(chance.uniform(0, 3))
            nemeses.inflict(cluster, chance, strikes)
        is_first = False


def look(cluster, service, detail, since):
    """The region that each source names for the service."""
    is_at_rest = detail and not detail["execution"]["open"] and not detail["half_moved"]
    holders = {grant.argument["region"] for grant in select(cluster.history.operations(), "lease", "ok")
               if grant.begin > since and grant.argument["service"] == service}
    sources = {"status": detail["active"] if is_at_rest else None, "dns": cluster.dns_region(service),
               "lease": holders.pop() if len(holders) == 1 else None}
    for node in cluster.nodes:
        kind, answer = workloads.ask_active(node, service)
        sources[node.name] = answer["region"] if kind == "ok" else None
    if service == "shop":
        sources["secondary"] = zone.look_up(zone.SECONDARY, zone.RECORD)[0]
        sources["resolver"] = cluster.users_region(service)
    if service == "nocturnal":
        primary = cluster.set.primary()
        sources["primary"] = primary and LAYOUT[cluster.set.members.index(primary)]
    return sources


def advice(cluster, service, detail):
    """What the person on call types: the end of an override, or the remedy that Noctua names for a move that ended
    unfinished. Never a command that risks data."""
    if detail["overrides"]:
        return [{"veto": "unveto", "pause": "resume"}[detail["overrides"][0]["kind"]], service]
    if detail["execution"]["open"] or detail["execution"]["result"] == "done":
        return None
    named = [row["command"] for row in cluster.ask("status").get("concerns", []) if row["service"] == service]
    named += cluster.ask("explain", service).get("choices") or []
    for text in filter(None, named):
        command = re.search("noctuactl ((repair|failover|switchover) .*)", text)
        if command and not re.search("--skip|--declare-dead", text):
            return [*shlex.split(command[1]), "--yes", "--wait=30"]
    return None


def type_in(cluster, f, words):
    """A command of the person on call."""
    def action():
        done = cluster.ctl(*words)
        return "ok" if done.returncode == 0 else "info", done.stderr[-200:]

    cluster.history.perform("on-call", f, action, words)


def await_recovery(cluster):
    history = cluster.history
    if cluster.proxy:
        cluster.proxy.calm()
    history.add("nemesis", "info", "healed")

    def is_recovered():
        since = history.now() - 2
        details = {service: cluster.ask("status", service) for service in cluster.services}
        history.perform("on-call", "view", lambda: (
            "ok", {service: look(cluster, service, details[service], since) for service in details}))
        if checkers.judge(checkers.recovery, history.operations()).holds:
            return True
        for service, detail in details.items():
            if words := detail and advice(cluster, service, detail):
                type_in(cluster, "advice", words)
        return False

    wait_for(is_recovered, checkers.RECOVERY_S)


def complete_replays(cluster):
    """The faults may leave `shop` too few moves, or a wrong clock may spoil the signature of each held update. Then
    the service is moved again in the healed group. Each move's update is first held back and then doubled, and the
    next move releases both, so two moves are enough."""
    def is_complete():
        if checkers.judge(checkers.replays, cluster.history.operations()).holds:
            return True
        if detail := cluster.ask("status", "shop"):
            move = ["switchover", "shop", "--to", workloads.other(detail["active"]), "--yes", "--wait=60"]
            type_in(cluster, "move", advice(cluster, "shop", detail) if detail["overrides"] else move)
        return False

    cluster.proxy.misbehave(checkers.REPLAYS)
    wait_for(is_complete, checkers.RECOVERY_S)
    cluster.proxy.calm()


def restart_under_workers(cluster, workers):
    """Restarts the nodes one by one, with a lease of the usual length, and counts the workers that were stopped."""
    def count(words):
        return sum(worker.process.text().count(words) for worker in workers)

    def has_long_lease():
        return any(kind == "ok" and grant["expires_in_ms"] > 10_000 for kind, grant in (
            workloads.LeaseHolder(cluster, 0, region).ask(cluster.nodes[-1], "api") for region in SERVING))

    def restart():
        working, stopped = count("starting bash") - count("has ended"), count("sent SIGTERM")
        for node in cluster.nodes:
            cluster.restart(node)
            noctua.wait_until(node.is_ready, START_S, f"{node.name} is back")
        size = cluster.work.stat().st_size
        time.sleep(3)
        assert cluster.work.stat().st_size > size and all(worker.process.running() for worker in workers), "no work"
        return "ok", {"working": working, "stopped": count("sent SIGTERM") - stopped}

    spec = cluster.directory / "spec.yaml"
    spec.write_text(cluster.spec_text("last").replace("lease: 4s", "lease: 15s"))
    cluster.insist("spec", "apply", spec)
    cluster.insist("veto", "api", "--reason", "test")
    noctua.wait_until(has_long_lease, START_S, "the longer lease")
    time.sleep(5)  # every worker has polled it
    cluster.history.perform("harness", "final-restart", restart)
    for worker in workers:
        worker.end()
    lines = cluster.work.read_text().splitlines()
    cluster.history.perform("harness", "final-work", lambda: (
        "ok", [[line.split()[0], int(line.split()[1])] for line, _ in itertools.groupby(lines)]))


def read_what_is_left(cluster, application):
    def read_writes():
        with contextlib.suppress(pymongo.errors.PyMongoError), workloads.connect(cluster) as client:
            # A new primary's majority reads may be old until a write of its own term is committed.
            workloads.written(client).update_one({"_id": "end"}, {"$inc": {"count": 1}}, upsert=True)
            return "ok", [row["_id"] for row in workloads.written(client).find() if row["_id"] != "end"]
        return "fail", None

    def perform(f, action):
        return cluster.history.perform("harness", f, action)[0] == "ok"

    wait_for(lambda: perform("final-writes", read_writes), START_S)
    perform("final-load", lambda: ("ok", {
        "rates": application.rates(), "kept": sorted(application.kept(START_S)),
        **{concern: [write.name for write in application.acknowledged(concern)] for concern in load.WRITERS}}))
    perform("final-starts", lambda: ("ok", cluster.starts.read_text().split()))
    perform("final-ledger", lambda: ("ok", cluster.world.ledger()))
    for node in cluster.nodes:
        cluster.kill(node)
    perform("final-events", lambda: ("ok", invariants.committed_events(cluster.nodes + cluster.retired)))
    if cluster.zone:
        wait_for(cluster.zone.has_converged, checkers.RECOVERY_S)
        perform("final-zone", lambda: ("ok", cluster.zone.read()))


def play(cluster, chosen, seconds, seed):
    cluster.start()
    application = load.Load(cluster.set.uri)
    clients = workloads.start(workloads.bystanders(cluster, seed) + workloads.customers(cluster, seed))
    workers = workloads.start(workloads.workers(cluster, seed))
    wait_for(succeed_again(cluster.history, "run", "cas", "write", "lease"), START_S)
    if cluster.proxy:
        cluster.proxy.misbehave()
    operators = workloads.start(workloads.operators(cluster, seed))
    inflict_faults(cluster, chosen, seconds, random.Random(f"{seed} faults"))
    workloads.stop(operators)
    await_recovery(cluster)
    workloads.stop(clients + workers)
    application.end()
    if cluster.proxy:
        complete_replays(cluster)
    restart_under_workers(cluster, workers)
    read_what_is_left(cluster, application)


def conclude(directory, title, history):
    """Judges, prints, and writes result.json and picture.png. Returns whether every checker holds."""
    operations = history.operations()
    verdicts = [checkers.judge(checker, operations) for checker in checkers.CHECKERS]
    valid = all(verdict.holds for verdict in verdicts)
    result = {"title": title, "valid": valid, "mongodb": mongo_version(), "verdicts": [v._asdict() for v in verdicts]}
    (directory / "result.json").write_text(json.dumps(result, indent=2) + "\n")
    for verdict in verdicts:
        print(f"  {'ok    ' if verdict.holds else 'FAILED'} {verdict.checker:9} {verdict.words[:400]}")
    picture.draw(directory, title, operations, verdicts)
    print(f"  {'clean' if valid else 'NOT CLEAN'} after {history.now():.0f} s: {directory}/picture.png")
    return valid


def describe_set():
    version = mongo_version()
    return "the test world's replica set" if version.startswith("world") else f"real MongoDB {version}"


def run(directory, chosen, seconds, seed, released):
    chance = random.Random(f"{seed} links")
    round_trips_ms = [chance.randint(60, 80) for _ in network.PAIRS]
    title = f"{','.join(chosen)}, seed {seed}: {describe_set()}, round trips of {round_trips_ms} ms"
    print(title)
    history = History(directory / "history.jsonl")
    needs = {need for name in chosen for need in nemeses.NEMESES[name].needs}
    cluster = Cluster(directory, history, round_trips_ms, needs, released)
    try:
        play(cluster, chosen, seconds, seed)
    except Exception:  # the history so far still gets its verdicts and its picture
        print(traceback.format_exc())
        history.add("harness", "info", "error", traceback.format_exc())
    valid = conclude(directory, title, history)
    if valid:
        cluster.remove_data()
    return valid
