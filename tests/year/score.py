"""What an event has cost, by what the customers, the database and the pager saw. Noctua's status plays no part."""

import collections
import contextlib
import dataclasses
import itertools
import time

from customers import ORDER_EVERY_S, PATIENCE_S
from processes import TimedOut, wait_until

SECONDS_PER_MOVE = 20
SAMPLING_S = 1  # how exactly the orders, and the polls of a region, time an outage
MOST_WAKES = 2
CALM_S = 15  # an event is over when the customers have been served for this long
URGENT = ("critical", "error")  # the severities for which PagerDuty calls somebody at night


@dataclasses.dataclass
class Row:
    event: str
    is_planned: bool
    lasted_s: float = 0  # the event itself
    own_cost_s: float = 0  # the time without service that the event would have cost without Noctua
    without_service_s: float = 0
    moves: int = 0
    rows_lost: int = 0
    jobs_lost: int = 0
    jobs_twice: int = 0
    wakes: int = 0
    commands: int = 0
    failed_commands: int = 0
    is_finished: bool = True  # the customers are served, and where the person wants them

    def misses(self):
        """Returns the names of the goals that the event has missed."""
        allowed_s = self.own_cost_s + SAMPLING_S * (self.own_cost_s > 0) + SECONDS_PER_MOVE * self.moves
        goals = {"finished": self.is_finished,
                 "commands": not self.failed_commands,
                 "service": self.without_service_s <= allowed_s,
                 "rows": not (self.is_planned and self.rows_lost),
                 "jobs": not (self.is_planned and (self.jobs_lost or self.jobs_twice)),
                 "wakes": self.wakes <= (0 if self.is_planned else MOST_WAKES)}
        return {name for name, is_met in goals.items() if not is_met}


def find_wakes(events):
    """PagerDuty merges each event into the open incident with the same key. Returns the index and text of each event
    that opens an urgent incident."""
    open_keys, wakes = set(), []
    for index, event in enumerate(events):
        if event["event_action"] == "resolve":
            open_keys.discard(event["dedup_key"])
        elif event["dedup_key"] not in open_keys:
            open_keys.add(event["dedup_key"])
            if event["payload"]["severity"] in URGENT:
                wakes.append((index, event["payload"]["summary"]))
    return wakes


def count_moves(orders):
    """Resolvers may answer with both regions for a moment, so only a stay of some seconds counts."""
    stays = [address for address, same in itertools.groupby(order.address for order in orders if order.address)
             if len(list(same)) * ORDER_EVERY_S > 2]
    return len(list(itertools.groupby(stays))) - 1


def find_faulty_jobs(shop, end):
    """Returns the numbers of the jobs that were lost, and of those that ran twice."""
    queued = {number for number, _, at in shop.jobs("queued") if at < end}

    def count_finished():
        return collections.Counter(number for number, _, _ in shop.jobs("finished"))

    with contextlib.suppress(TimedOut):
        wait_until(lambda: queued <= count_finished().keys(), 60, "the workers catch up")
    finished = count_finished()
    return queued - finished.keys(), {number for number, count in finished.items() if count > 1}


def assert_one_region_works(shop):
    """No region works while a job of the other region runs, and the schedulers take turns like the workers."""
    began = {(number, region): at for number, region, at in shop.jobs("began")}
    notes = [note for word in ("began", "finished", "reported", "scheduled") for note in shop.jobs(word)]
    for number, region, end in shop.jobs("finished"):
        assert not [note for note in notes if note[1] != region and began[number, region] < note[2] < end]
    schedules = shop.jobs("scheduled")
    assert schedules and all(first[1] == second[1] or second[2] - first[2] > 1
                             for first, second in itertools.pairwise(schedules))


def find_lost_rows(shop, orders):
    primary = wait_until(shop.users_region().primary, 60, "the customers' region has a primary")
    kept = wait_until(lambda: primary.ask("select id from orders"), 60, "the orders can be read")
    return {order.number for order in orders if order.is_acknowledged} - set(kept)


class Score:
    """Each event answers for all that has happened since the event before it, so nothing falls between two rows."""

    def __init__(self, shop):
        self.shop, self.rows = shop, []
        self.begin, self.pages_seen = time.time(), len(shop.pager.bodies("/v2/enqueue"))
        self.counted = collections.defaultdict(set)

    def count_new(self, kind, numbers):
        new = numbers - self.counted[kind]
        self.counted[kind] |= new
        return len(new)

    @contextlib.contextmanager
    def event(self, name, is_planned, ends_in=None):
        """The block plays the event, and sets the row's `own_cost_s`. `ends_in` is where a person wants the shop."""
        shop, row, begun = self.shop, Row(name, is_planned), time.time()
        print(f"{time.strftime('%T')} --- {name}")
        yield row
        row.lasted_s = row.lasted_s or time.time() - begun
        time.sleep(CALM_S + PATIENCE_S)
        try:
            wait_until(lambda: shop.customers.are_served(CALM_S, ends_in and ends_in.address), 120,
                       "the customers are served")
        except TimedOut:
            row.is_finished = False
        end = time.time() - PATIENCE_S
        orders = shop.customers.between(self.begin, end)
        row.without_service_s = ORDER_EVERY_S * sum(not order.is_acknowledged for order in orders)
        row.moves = count_moves(orders)
        row.rows_lost = self.count_new("rows", find_lost_rows(shop, shop.customers.between(0, end)))
        lost, twice = find_faulty_jobs(shop, end)
        row.jobs_lost, row.jobs_twice = self.count_new("lost", lost), self.count_new("twice", twice)
        assert_one_region_works(shop)
        pages = shop.pager.bodies("/v2/enqueue")
        wakes = [text for index, text in find_wakes(pages) if index >= self.pages_seen]
        results = [has_worked for at, has_worked in shop.typed if at >= begun]
        row.wakes, row.commands, row.failed_commands = len(wakes), len(results), results.count(False)
        print(*(f"woken: {text}" for text in wakes), *describe_outages(orders), row, sep="\n")
        self.begin, self.pages_seen = end, len(pages)
        self.rows.append(row)


def describe_outages(orders):
    for (address, is_served), same in itertools.groupby(orders, lambda order: (order.address, order.is_acknowledged)):
        times = [order.time for order in same]
        yield (f"{time.strftime('%T', time.localtime(times[0]))} {'served' if is_served else 'FAILED'} "
               f"at {address} for {len(times) * ORDER_EVERY_S:.1f} s")


def table(rows):
    """Returns the lines of a Markdown table."""
    yield ("| event | lasted | no service without Noctua | no service | moves | rows lost | jobs lost | jobs twice "
           "| wakes | commands | goals missed |")
    yield "|---" * 11 + "|"
    for row in rows:
        yield (f"| {row.event} | {row.lasted_s:.0f} s | {row.own_cost_s:.0f} s | {row.without_service_s:.1f} s "
               f"| {row.moves} | {row.rows_lost} | {row.jobs_lost} | {row.jobs_twice} | {row.wakes} | {row.commands} "
               f"| {', '.join(sorted(row.misses())) or '-'} |")
