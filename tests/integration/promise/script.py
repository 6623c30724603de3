"""The commands that are typed at every stage of the story. Each leaves the stage as it was: it only reads, is a dry
run, is refused, asks and gets no answer, or is undone by the next command of its line.

A line runs in an empty directory. side.Side fills in the names in braces."""

import re

# These need no leader, and may run at the same time.
FOR_ANY_NODE = """
noctuactl status
noctuactl status --all
noctuactl status --check
noctuactl status --watch --wait 1
noctuactl status nocturnal
noctuactl status shop
noctuactl status nosuch
noctuactl explain nocturnal
noctuactl explain shop --gates
noctuactl watch --wait 1
noctuactl history
noctuactl history nocturnal --epoch 1 --limit 5
noctuactl nodes
noctuactl plan nocturnal --shell
noctuactl capacity shop
noctuactl runs
noctuactl runs {run}
noctuactl report
noctuactl report nocturnal --since 1d
noctuactl report nocturnal --move 2
noctuactl spec validate {spec}
noctuactl spec needs {spec}
noctuactl spec get
noctuactl spec diff {spec}
noctuactl spec history
noctuactl spec schema
noctuactl init new --node a,us-east-1,127.0.0.1 --node b,us-west-2,127.0.0.2 --node c,eu-west-1,127.0.0.3 --control none
noctuactl pki init new; noctuactl pki issue user bob --role viewer --out bob; noctuactl pki revoke bob/user.pem
noctuactl pki init new --days 30; noctuactl pki crl
noctuactl pki init new --cluster new --name a --out b --owner c --role admin; \
noctuactl pki revoke 1234 --days 30 --cluster new --name a --out b --owner c --role admin
noctuactl completion bash
noctuactl reference markdown
noctuactl version
noctuactl help status
noctuactl backup saved; noctuad restore saved --show
noctuad --check-config
noctuad --print-config-reference
noctuad --version
noctuad install nosuch.tar
noctuad bootstrap
noctuad join
noctuad recover --dry-run
"""

# These may also run at the same time. Without a leader, the first two wait longest.
FOR_THE_LEADER = """
noctuactl dns prepare nocturnal
noctuactl notify --test
noctuactl nodes add n9 --reason test
noctuactl nodes remove n9 --reason test
noctuactl nodes replace n8 n9 --reason test
noctuactl nodes accept-regions --reason test
noctuactl nodes prepare-stop n3 --wait 1
noctuactl ready nocturnal
noctuactl ready shop --to us-west-2
noctuactl plan nocturnal
noctuactl plan shop --to us-west-2
noctuactl failover nocturnal --dry-run
noctuactl failover nocturnal --to {standby} --reason test
noctuactl failover nocturnal --to {standby} --skip paused --reason test --yes --dry-run
noctuactl failover nocturnal --to {standby} --reason test --yes --plan-hash 000000000000
noctuactl switchover nocturnal --to {standby} --yes --dry-run
noctuactl switchover shop --dry-run
noctuactl evacuate {active} --reason test --dry-run
noctuactl capacity shop --standby --dry-run
noctuactl run shop
noctuactl run shop careful --dry-run
noctuactl runs approve 999999
noctuactl runs retry {run}
noctuactl runs skip 999999 --reason test
noctuactl runs abort 999999 --reason test
noctuactl adopt nocturnal --dry-run
noctuactl adopt --all --dry-run
noctuactl approve shop
noctuactl approve --from {active} --dry-run
noctuactl reject shop --reason test
noctuactl cancel nocturnal --epoch 999 --reason test
noctuactl repair nocturnal --reason test --dry-run
noctuactl mongo readmit shop 127.0.0.1:9 --dry-run
noctuactl release nocturnal --step nosuch --reason test
noctuactl release --service nocturnal --reason test --dry-run
noctuactl transfer-leader n2
noctuactl selftest Z1234567890ABC --dry-run
noctuactl spec apply {spec} --dry-run
noctuactl spec rollback --dry-run
"""

# These change the stage for a moment, so they run one after the other.
CHANGING = """
noctuactl veto nocturnal --for 1h --reason test; noctuactl unveto nocturnal
noctuactl pause nocturnal --reason test; noctuactl resume nocturnal
noctuactl veto --all --for 1h --reason test; noctuactl unveto --all --reason test
noctuactl maintenance {standby} nocturnal --for 1h --reason test; noctuactl unmaintenance {standby} nocturnal
noctuactl alarm test n2 --for 1s
noctuactl resume-automation --reason test
"""


def name_of(command, offered):
    """The longest name in `offered` with which the command begins, or None. "runs retry" isn't "runs"."""
    words = re.match(r"[a-z]+( [a-z][a-z-]*)*", command)[0].split()
    names = (" ".join(words[:count]) for count in range(len(words), 0, -1))
    return next((name for name in names if name in offered), None)


def options_of(command):
    return set(re.findall(r"--[a-z-]+", command))


def is_offered(command, offered, known):
    """Whether a release has the command with these arguments and options. `known` has the names of all commands."""
    name = name_of(command, known)
    if name not in offered:
        return False
    arguments = command.removeprefix(name).partition(" --")[0].split()
    return len(arguments) >= offered[name].least_arguments and options_of(command) <= offered[name].options


def lines(text, offered, known):
    """The lines that the release understands, each as a list of commands."""
    split = [line.split("; ") for line in text.splitlines() if line]
    return [line for line in split if all(is_offered(command, offered, known) for command in line)]


def typed(offered, known):
    """The names of the release's commands that some line types, each with the options that it gets."""
    found = {}
    for line in lines(FOR_ANY_NODE + FOR_THE_LEADER + CHANGING, offered, known):
        for command in line:
            found.setdefault(name_of(command, known), set()).update(options_of(command))
    return found


def forgotten(offered, known):
    return offered.keys() - typed(offered, known).keys()
