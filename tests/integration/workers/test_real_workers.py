"""Debian's Celery and RQ under noctua-hold: every job that has begun is finished, and in one region at a time."""

import contextlib

import job_queues
import noctua
import pytest
from conftest import serve
from noctua import HOLD, wait_until
from test_hold import holding, node  # noqa: F401

pytestmark = [pytest.mark.slow, pytest.mark.skipif(bool(job_queues.why_unavailable()), reason="needs Celery and RQ")]

EAST, WEST, _ = noctua.REGIONS
JOB_S = 1.5
STARTS = {
    "directly": "exec {}",
    "shell": "{}; echo the worker has ended",
    "trap": "trap 'echo cleaning up' TERM; {}",
    "forwarding trap": "trap 'kill $!' TERM; {} & wait; wait",
}


@pytest.fixture
def queue(tmp_path):
    with job_queues.running(tmp_path) as queue:
        yield queue


def worker(queue, addresses, service, region, script):
    nodes = [f"--node={address}" for address in addresses]
    return holding([HOLD, service, "--region", region, *nodes, "--", "sh", "-c", script], env=queue.environment(region))


@pytest.mark.parametrize("kind, start", [
    ("celery", "forwarding trap"), ("celery", "trap"), ("celery", "shell"),
    ("rq", "directly"), ("rq", "shell"), ("rq", "trap"), ("rq", "forwarding trap")])
def test_the_end_of_the_lease_kills_no_job(node, queue, capfd, kind, start):  # noqa: F811
    def has_ended():
        said.append(capfd.readouterr().err)
        return "the command has ended" in "".join(said)

    node.length_s, said = 10, []
    queue.enqueue(kind, 60, JOB_S)
    with worker(queue, [node.address], "shop", EAST, STARTS[start].format(job_queues.WORKERS[kind])):
        wait_until(lambda: queue.numbers("finished"), 60, "the worker works")
        node.grants = False
        wait_until(has_ended, 30, "the worker ends")
    assert queue.numbers("began") == queue.numbers("finished")
    assert "SIGKILL" not in "".join(said)
    assert max(at for _, at in queue.notes("finished")) < node.until


def test_a_switchover_runs_each_of_celerys_jobs_once(bare_group, queue):
    group, count = bare_group, 36
    serve(group, extra="      lease: 12s\n")
    addresses = [f"127.0.0.1:{one.http_port}" for one in group.nodes.values()]
    queue.enqueue("celery", count, JOB_S)
    with contextlib.ExitStack() as stack:
        for region in (EAST, WEST):
            stack.enter_context(worker(queue, addresses, "nocturnal", region, f"exec {job_queues.WORKERS['celery']}"))
        wait_until(lambda: queue.numbers("finished"), 60, "the east works")
        group.ctl("switchover", "nocturnal", "--to", WEST, "--yes", "--wait", "60")
        wait_until(lambda: len(queue.numbers("finished")) >= count, 90, "all jobs are done")
    assert queue.numbers("began") == queue.numbers("finished") == list(range(count))
    assert max(at for _, at in queue.notes("finished", EAST)) < min(at for _, at in queue.notes("began", WEST))
