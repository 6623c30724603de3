"""The jq rules of deploy/nocturnal's sync-uploads.sh, in seeded histories of one key in two buckets.

Users write and delete in both buckets, also between a run's listing and its copy. S3 replicates in any order, or
not at all, and runs are killed. `History.run` follows the program's loop; tests/moto runs the program itself.
"""

import collections
import json
import os
import random
import re
import shutil
import subprocess
import time

import noctua
import pytest

PROGRAM = noctua.ROOT / "deploy" / "nocturnal" / "programs" / "sync-uploads.sh"
SEEDS = 600
BUCKETS = ("east", "west")

# A deletion has no content. A user's write has no mark. `buckets` grows when S3 replicates the version.
Version = collections.namedtuple("Version", "id time content mark buckets")


@pytest.fixture
def next_step():
    if not shutil.which("jq"):
        pytest.skip("no jq (Debian: jq)")
    rules = re.search(r"(?ms)^RULES='(.*?)^'$", PROGRAM.read_text())[1]
    command = ["jq", "-c", "--unbuffered", f".to as $to | {rules} .heads as $heads | .all | next_step($heads)"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1,
                          env={**os.environ, "TZ": "UTC"}) as jq:
        def ask(**question):
            print(json.dumps(question), file=jq.stdin)
            return json.loads(jq.stdout.readline())

        yield ask


class History:
    def __init__(self, seed, next_step):
        self.random, self.next_step, self.versions = random.Random(seed), next_step, []
        self.has_kms = self.random.random() < 0.5  # then the same content has a new ETag each time
        self.replicates = self.random.random() < 0.7

    def write(self, bucket, content, original=None):
        now = 1_700_000_000 + 2 * len(self.versions)
        self.versions.append(Version(str(len(self.versions)), now, content, original and f"{original} {now}", {bucket}))

    def let_others_act(self, chance):
        while self.random.random() < chance:
            kind = self.random.random()
            if kind < 0.5:
                self.write(self.random.choice(BUCKETS), self.random.choice(["x", "y", "zz", "www"]))
            elif kind < 0.65:
                self.write(self.random.choice(BUCKETS), None)
            elif self.versions and self.replicates:
                self.random.choice(self.versions).buckets.update(BUCKETS)

    def held_by(self, bucket):
        return [version for version in self.versions if bucket in version.buckets]

    def listing(self):
        return [{"key": "key", "bucket": bucket, "id": version.id, "latest": place == 0,
                 "time": time.strftime("%Y-%m-%dT%H:%M:%S+00:00", time.gmtime(version.time)),
                 "size": version.content and len(version.content),
                 "etag": version.content and (version.id if self.has_kms else version.content)}
                for bucket in BUCKETS for place, version in enumerate(reversed(self.held_by(bucket)))]

    def run(self, to, races):
        """Returns the last action, or None if the run was killed."""
        heads = {}
        for _ in range(100):
            step = self.next_step(to=to, heads=heads, all=self.listing())
            version = self.versions[int(step["id"])]
            if step["action"] == "inspect":
                heads[step["name"]] = {"Metadata": {"copy-of": version.mark} if version.mark else {},
                                       "ReplicationStatus": "COMPLETED" if len(version.buckets) == 2 else "PENDING"}
            elif step["action"] == "copy":
                self.let_others_act(races)
                self.write(to, version.content, step["name"])
                if self.random.random() < races / 3:
                    return None
            else:
                return step["action"]
        raise AssertionError(f"the run doesn't end: {self.versions}")


def test_the_last_write_of_a_user_is_served_or_its_deletion_is_named(next_step):
    endings = set()
    for seed in range(SEEDS):
        history = History(seed, next_step)
        for _ in range(3):
            history.let_others_act(0.8)
            if not history.versions:
                continue
            to = history.random.choice(BUCKETS)
            ending = history.run(to, races=0.4) or history.run(to, races=0)
            last = [version for version in history.versions if not version.mark][-1]
            served = history.held_by(to)[-1].content if history.held_by(to) else None
            if served == last.content:
                expected = "current"
            else:
                assert last.content is None, f"seed {seed}: {to} hides the newest file: {history.versions}"
                expected = "revived" if to in last.buckets else "deleted"
            assert ending == expected, f"seed {seed}, in {to}: {history.versions}"
            endings.add(ending)
    assert endings == {"current", "deleted", "revived"}
