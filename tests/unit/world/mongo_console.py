"""Talks to the program mongo-console, which runs the world's replica set for mongo_replay.py."""

import json
import subprocess


class Console:
    """The set on virtual time, in a process of its own."""

    def __init__(self, path):
        self.process = subprocess.Popen([path], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.events = []

    def do(self, verb, **fields):
        self.process.stdin.write(json.dumps({"do": verb, **fields}) + "\n")
        self.process.stdin.flush()
        line = self.process.stdout.readline()
        if not line:
            raise SystemExit(f"mongo-console ended at {verb} {str(fields)[:300]}")
        answer = json.loads(line)
        self.events += answer["replies"]
        return answer

    def end(self):
        self.process.stdin.close()
        self.process.wait()
