"""What all variants of the demo share: the regions, the group of nodes, and the screen."""

import contextlib
import functools
import json

import noctua

DEAD, NEW, WITNESS = noctua.REGIONS
REPLICAS = {DEAD: 6, NEW: 2}


def say(text=""):
    print(text, flush=True)


def run_ctl(group, *arguments, **options):
    say(f"\n$ noctuactl {' '.join(arguments)}")
    say(group.ctl(*arguments, **options).stdout.rstrip())


def make_group(directory, variant, world):
    """With a test world, the nodes ask the world's name server; without one, those of the zone."""
    # Real servers take so much of the processor that the tests' short timeout could cause elections.
    is_busy = variant.real_servers or variant.real_dns or variant.postgres
    raft = {"heartbeat": "100ms", "election": "1s"} if is_busy else {}
    group = noctua.Group(directory / "group", world, cluster="nocturnal-demo")
    for node in group.nodes.values():
        node.wrapper = noctua.ENDS_WITH_US
    group.ctl = functools.partial(group.ctl, wrapper=noctua.ENDS_WITH_US)
    return group.make(inspect="1s", asks_dns=world is not None, **raft)


@contextlib.contextmanager
def running_group(site, keep):
    """The nodes run. If all else went well, what the sanitizers found fails the demo."""
    group = site.group
    try:
        group.start().wait_for_leader()
        say(f"Noctua's nodes run: n1 in {DEAD}, n2 in {NEW} and n3 in {WITNESS}.")
        say(f"The web page: {site.page}{'' if keep else '  (it ends with the demo; see KEEP=1)'}")
        group.wait_for_level()
        yield group
    finally:
        complaints = group.end()
    assert not complaints, "\n".join(complaints)


def detail_of(group, key):
    """A part of the service's status. It is None while the nodes elect a leader, as they may on a busy machine."""
    done = group.ctl("status", "nocturnal", "-o", "json", check=False)
    return json.loads(done.stdout).get(key) if done.returncode == 0 else None


def wait_for_users(group, result):
    noctua.wait_until(lambda: (detail_of(group, "users") or {}).get("result") == result, 30,
                      f"the leader finds users {result}")


def keep_running(hints):
    say("\nIt runs on. Try:")
    for line in hints:
        say(f"  {line}")
    with contextlib.suppress(EOFError, KeyboardInterrupt):
        say("Press Enter, or Ctrl-C, to end it.")
        input()
