"""Plays one story with two versions side by side, and collects the facts that the newer one has lost.

Nothing is raced. Each stage lasts until the story ends it, and a difference counts only if it stays: one version
may need a moment longer than the other to read a zone, or to send a page."""

import concurrent.futures
import functools
import itertools
import time
from collections import namedtuple

import facts
import noctua
import offered
import script
from side import EAST, FOLLOWER, LEADER, TIMEOUT, WEST, Side

Loss = namedtuple("Loss", "stage source fact")

SETTLES_WITHIN_S = 25 * noctua.PATIENCE
LONG_CONFIRM = f"{round(10 * noctua.PATIENCE)}m"  # outlasts the story: no countdown ends, and no move is undone
SERVICES = ("nocturnal", "jobs", "shop")
STAGES = ("calm", "countdown", "waiting_for_dns", "blocked", "no_quorum", "recovery")


def in_parallel(function, arguments, workers):
    with concurrent.futures.ThreadPoolExecutor(workers) as pool:
        return list(pool.map(function, arguments))


class Story:
    def __init__(self, old, new, directory, is_corrected):
        """`old` and `new` are Versions. The story doesn't wait for a loss that `is_corrected` accepts to go."""
        self.sides = [Side(old, directory / "old"), Side(new, directory / "new")]
        self.offered = offered.commands(old.noctuactl, old.noctuad)
        self.now_offered = offered.commands(new.noctuactl, new.noctuad)
        self.known = self.offered | self.now_offered
        self.paths = offered.paths()
        self.is_corrected = is_corrected
        self.stage = None
        self.has_quorum = True
        self.losses = set()
        self.shown = set()  # every fact that the new version has shown so far
        self.in_empty_lists = set()  # losses

    # --- comparing

    def on_both(self, function):
        return in_parallel(function, self.sides, 2)

    def losses_of(self, question):
        old, new = self.on_both(question)
        self.shown.update(fact for _, fact in new)
        losses = {Loss(self.stage, *fact) for fact in facts.lost(old, new)}
        self.in_empty_lists.update(loss for loss in losses if facts.is_in_empty_list(loss.source, loss.fact, new))
        return set(itertools.filterfalse(self.is_chance, losses))

    def is_chance(self, loss):
        """Some lists fill by chance, as `errors` does after one slow probe. An empty list hasn't lost the keys of
        its elements if the new version shows them at another moment."""
        return loss in self.in_empty_lists and loss.fact in self.shown

    def settle(self, questions, workers):
        """Asks both sides, and asks again where they differ. A question is a function from a side to its facts."""
        end = None
        while questions:
            if self.has_quorum:  # a busy machine may cause an election at any moment
                self.on_both(Side.lead)
            answers = in_parallel(self.losses_of, questions, workers)
            end = end or time.monotonic() + SETTLES_WITHIN_S
            is_last = time.monotonic() > end
            unsettled = []
            for question, losses in zip(questions, answers):
                if is_last or all(map(self.is_corrected, losses)):
                    self.losses |= losses
                else:
                    unsettled.append(question)
            questions = unsettled
            time.sleep(2 if questions else 0)

    def typings(self, text):
        return [functools.partial(way, line=line) for line in script.lines(text, self.offered, self.known)
                for way in (Side.type_in_script, Side.type_on_terminal)]

    def fetches(self, nodes):
        paths = {path.replace("S", service).replace("R", region)
                 for path in self.paths for service in SERVICES for region in (EAST, WEST)}
        return [functools.partial(Side.fetch, name=name, path=path) for name in nodes for path in sorted(paths)]

    def compare(self, alarm=None, nodes=(LEADER, FOLLOWER), once=None):
        """Compares everything at this stage, which has been reached when the `alarm` is open. `once` is a line of
        CHANGING that succeeds only the first time at this stage, so it can't be asked again."""
        if alarm is not None:
            self.wait_for(lambda side: side.has_alarm(alarm), f"the alarm {alarm}")
        self.settle([Side.alarms, *self.fetches(nodes), *self.typings(script.FOR_ANY_NODE)], 4)
        if self.has_quorum:
            self.settle(self.typings(script.FOR_THE_LEADER), 4)
            if once is not None:
                self.act(once)
            self.settle(self.typings(script.CHANGING), 1)
            return
        # These only wait for their timeout. The others need a long one: if they ran out of time on both sides, the
        # two versions would seem to agree.
        self.on_both(lambda side: side.set_timeout("1s"))
        self.settle(self.typings(script.FOR_THE_LEADER + script.CHANGING), 12)
        self.on_both(lambda side: side.set_timeout(TIMEOUT))

    def compare_help(self):
        """An option that no line types must at least stay in the help."""
        typed = script.typed(self.offered, self.known)
        for name, usage in self.offered.items():
            kept = self.now_offered[name].options if name in self.now_offered else set()
            self.losses |= {Loss("help", name, f"takes {option}") for option in usage.options - typed[name] - kept}

    def act(self, command):
        """Advances the story by a command that can be typed only once. With --wait it prints whichever events
        happen meanwhile, so the types of values don't count."""
        old, new = self.on_both(lambda side: side.type_in_script([command]))
        assert (command, "exits with 0") in old & new, (old, new)
        self.losses |= {Loss(self.stage, source, fact) for source, fact in old - new if not facts.is_type(fact)}

    def wait_for(self, condition, what):
        self.on_both(lambda side: noctua.wait_until(lambda: condition(side), 60, f"{side.directory.name}: {what}"))

    # --- the stages

    def apply_spec(self, confirm):
        self.on_both(lambda side: side.write_spec(confirm))
        self.act("noctuactl spec apply {spec} --reason story")

    def calm(self):
        self.on_both(Side.start)
        self.on_both(Side.lead)
        self.apply_spec(LONG_CONFIRM)
        self.wait_for(lambda side: knows_replica_set(side.group), "the replica set is known")
        for service in SERVICES:
            self.act(f"noctuactl adopt {service} --yes --wait 60")
            self.on_both(lambda side: side.group.wait_for_health(60, service))
        self.act("noctuactl run shop careful --yes")
        self.on_both(note_run)
        self.compare()

    def countdown(self):
        self.on_both(lambda side: side.world.region(f"{EAST}/http", "refuse"))
        self.compare("suspect")

    def waiting_for_dns(self):
        """The region is back, but a person no longer trusts it."""
        self.on_both(lambda side: side.world.region(f"{EAST}/http", "up"))
        self.wait_for(lambda side: not side.has_alarm("suspect"), "the suspicion ends")
        self.on_both(lambda side: side.group.wait_for_health(60))
        self.on_both(lambda side: side.world.fault(kind="hang", operation="change", count=0))
        self.act("noctuactl switchover nocturnal --to {standby} --reason story --yes")
        self.on_both(lambda side: side.group.wait_for_active(WEST, 60))
        self.on_both(lambda side: side.names.update(active=WEST, standby=EAST))
        self.compare("moving")
        self.wait_for(lambda side: side.has_alarm("move_stopped"), "the alarm move_stopped")
        self.settle([Side.alarms], 1)

    def blocked(self):
        self.on_both(lambda side: side.world.remove_fault(side.world.faults()[0]["id"]))
        self.on_both(lambda side: side.group.wait_for_end(90))
        self.act("noctuactl pause --all --reason story")
        self.apply_spec("2s")
        self.on_both(lambda side: side.world.region(f"{WEST}/http", "refuse"))
        self.compare("blocked")

    def no_quorum(self):
        self.on_both(lose_quorum)
        self.has_quorum = False
        self.compare("no_quorum", nodes=[LEADER])

    def recovery(self):
        self.has_quorum = True
        self.on_both(lambda side: side.world.region(f"{WEST}/http", "up"))
        self.on_both(lambda side: side.group.nodes[LEADER].terminate())
        self.act("noctuad recover --yes")
        self.on_both(start_alone)
        self.compare("recovered", nodes=[LEADER], once="noctuactl resume-automation --reason test")

    def play(self, stages=STAGES):
        missing = script.forgotten(self.offered, self.known)
        assert not missing, f"script.py types none of these commands: {sorted(missing)}"
        self.compare_help()
        with self.sides[0].stack, self.sides[1].stack:
            for stage in stages:
                self.stage = stage
                began = time.monotonic()
                getattr(self, stage)()
                print(f"{self.stage}: {time.monotonic() - began:.0f} s")
        return set(itertools.filterfalse(self.is_chance, self.losses))


def knows_replica_set(group):
    members = group.detail("shop")["mongo"]["members"]
    return len(members) == 5 and all(member["lag_ms"] is not None for member in members)


def note_run(side):
    side.names["run"] = side.group.ask("runs")["runs"][0]["number"]


def lose_quorum(side):
    for node in side.group.nodes.values():
        if node.name != LEADER:
            node.kill()
    # The last stage has compared these, and its commands have then ended and renewed them. Which of them the nodes had
    # open when they were killed is chance.
    side.stale_alarms = {"suspect", "blocked"}
    noctua.wait_until(lambda: not side.group.nodes[LEADER].is_ready(), 60, "the survivor misses the quorum")


def start_alone(side):
    noctua.wait_until(side.group.nodes[LEADER].start().is_ready, 60, "the survivor leads")
