"""Debian's Celery and RQ at their stock settings, with a Redis of their own, and jobs that leave a record."""

import contextlib
import os
import shutil
import subprocess

import noctua

# Each job notes when and in which region it begins and ends.
JOBS = '''
import os
import time

from celery import Celery

app = Celery("jobs", broker=os.environ["BROKER"])


def work(number, seconds):
    for word in ("began", "finished"):
        with open(os.environ["RECORD"], "a") as record:
            print(word, number, os.environ["REGION"], time.time(), file=record)
        time.sleep(seconds * (word == "began"))


task = app.task(name="work")(work)
'''
ENQUEUE = {
    "celery": "for n in range({count}): jobs.task.delay(n, {seconds})",
    "rq": "import redis, rq\nqueue = rq.Queue(connection=redis.from_url(jobs.os.environ['BROKER']))\n"
          "for n in range({count}): queue.enqueue('jobs.work', n, {seconds})",
}
WORKERS = {"celery": "celery -A jobs worker --concurrency 3", "rq": 'rq worker --url "$BROKER"'}


def why_unavailable():
    missing = [program for program in ("redis-server", "celery", "rq") if not shutil.which(program)]
    return f"needs {', '.join(missing)}" if missing else None


class Queue:
    def __init__(self, directory, port):
        self.directory, self.record = directory, directory / "record"
        self.record.touch()
        (directory / "jobs.py").write_text(JOBS)
        self.variables = {"BROKER": f"redis://127.0.0.1:{port}", "RECORD": str(self.record),
                          "PYTHONPATH": str(directory)}

    def environment(self, region):
        """Debian's `celery` needs Debian's Python to come first in PATH."""
        return {**os.environ, **self.variables, "REGION": region, "PATH": f"/usr/bin:{os.environ['PATH']}"}

    def enqueue(self, kind, count, seconds):
        subprocess.run(["/usr/bin/python3", "-c", "import jobs\n" + ENQUEUE[kind].format(count=count, seconds=seconds)],
                       env=self.environment(""), check=True, timeout=60)

    def notes(self, word, region=None):
        """The number and time of each job that has begun or finished."""
        lines = [line.split() for line in self.record.read_text().splitlines()]
        return [(int(line[1]), float(line[3])) for line in lines
                if len(line) == 4 and line[0] == word and region in (None, line[2])]

    def numbers(self, word, region=None):
        return sorted(number for number, _ in self.notes(word, region))


@contextlib.contextmanager
def running(directory):
    [port] = noctua.free_ports(1)
    server = noctua.Process("redis", [*noctua.ENDS_WITH_US, "redis-server", "--bind", "127.0.0.1", "--port", str(port),
                                      "--dir", str(directory)], directory / "redis.log")
    server.start()
    try:
        noctua.wait_until(lambda: "Ready to accept" in server.text(), 30, "Redis runs")
        yield Queue(directory, port)
    finally:
        server.terminate()
