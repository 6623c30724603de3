#!/usr/bin/python3
"""Replays what a real kube-apiserver answered, against the world's cluster on virtual time.

Usage: kubernetes_replay.py CONSOLE TRANSCRIPTS [--verbose]

Each request is sent as it was recorded, in its order. Status and answer must be the same, down to the texts;
only what differs from run to run is masked: uid, times, and the numbers of versions. Who wrote
which field (managedFields) isn't recorded.
"""

import json
import re
import subprocess
import sys

# What the world deliberately answers otherwise: case, reason.
NOT_MODELLED = {
    "hpa list v2beta2": "a version that later clusters no longer have; autoscaling/v1 is in all of them",
    "hpa list v2": "a version that later clusters have, and that the driver asks for first",
}
MASKED = {"uid", "creationTimestamp", "managedFields", "time"}


def read_cases(path):
    with open(path, encoding="utf-8") as file:
        return [json.loads(line) for line in file]


def masked(value, versions):
    """The answer without what is chance. Of a resourceVersion it counts whether it is a new one: `versions` has
    those that were seen. A list has the newest of the whole cluster, whoever wrote it."""
    if isinstance(value, list):
        return [masked(inner, versions) for inner in value]
    if not isinstance(value, dict):
        return value
    kept = {key: masked(inner, versions) for key, inner in value.items() if key not in MASKED}
    if list(kept) == ["resourceVersion"]:
        return {}
    if "resourceVersion" in kept:
        kept["resourceVersion"] = versions.setdefault(kept["resourceVersion"], len(versions))
    return kept


def differences(expected, found, path=""):
    if isinstance(expected, dict) and isinstance(found, dict):
        for key in sorted({*expected, *found}):
            yield from differences(expected.get(key), found.get(key), f"{path}.{key}")
    elif isinstance(expected, list) and isinstance(found, list) and len(expected) == len(found):
        for index, pair in enumerate(zip(expected, found)):
            yield from differences(*pair, f"{path}[{index}]")
    elif expected != found or type(expected) is not type(found):
        yield f"{path}: {json.dumps(found)}, not {json.dumps(expected)}"


def shortened(reply):
    """What can't be read is shown whole, and what is wrong with it is told in Go's words."""
    return json.loads(re.sub(r'(Invalid value: \\"[\[{]).*?(?<!\\)"', r'\1"', json.dumps(reply)))


def adapted(request, replies):
    """What the recording sends back from an earlier answer is sent from ours."""
    body = request["body"]
    if isinstance(body, dict) and "uid" in body.get("metadata", {}):
        name = body["metadata"]["name"]
        uid = next(r["metadata"]["uid"] for r in replies if r.get("metadata", {}).get("name") == name)
        body = {**body, "metadata": {**body["metadata"], "uid": uid}}
    return {**request, "body": body}


def replay(cases, send):
    """Yields (case, what differs); send(request, token) gives status and answer; no token: who may do all."""
    recorded, seen = {}, {}
    replies = []
    for case in cases:
        status, reply = send(adapted(case["request"], replies), case.get("token"))
        replies.insert(0, reply)
        found = list(differences(masked(shortened(case["reply"]), recorded), masked(shortened(reply), seen)))
        if status != case["status"]:
            found.insert(0, f"status {status}, not {case['status']}")
        yield case["case"], found


class Console:
    def __init__(self, path):
        self.process = subprocess.Popen([path], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def do(self, verb, **fields):
        self.process.stdin.write(json.dumps({"do": verb, **fields}) + "\n")
        self.process.stdin.flush()
        line = self.process.stdout.readline()
        if not line:
            raise SystemExit(f"kubernetes-console ended at {verb} {str(fields)[:300]}")
        return json.loads(line)

    def send(self, request, token=None):
        """Of a group without controllers, as the recorded one was: no time passes."""
        path, _, query = request["path"].partition("?")
        body = "" if request["body"] is None else json.dumps(request["body"])
        self.do("change", body={"denied": "*" if token == "viewer" else ""})
        answer = self.do("request", method=request["method"], path=path, query=query, type=request["type"],
                         agent="Python-urllib/3.11", body=body, token="" if token == "nobody" else "console")
        return answer["status"], answer["reply"]

    def end(self):
        self.process.stdin.close()
        self.process.wait()


def main():
    console = Console(sys.argv[1])
    cases = read_cases(sys.argv[2])
    failed = 0
    for name, found in replay(cases, console.send):
        if (name in NOT_MODELLED) != bool(found):
            failed += 1
            print(f"{name}: {'; '.join(found) or 'listed as not modelled, and agrees'}")
        elif "--verbose" in sys.argv:
            print(f"{name}: {'differs as listed' if found else 'agrees'}")
    console.end()
    print(f"{len(cases) - failed} of {len(cases)} exchanges are as expected")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
