"""The manual's PromQL example on a real Prometheus, whose samples lie a minute apart as with its default settings.

The samples are written beforehand. Each story has its own 20 minutes, which the parameter `time` of a query selects."""

import itertools
import json
import math
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request

import manual
import noctua
import pytest
import yaml
from noctua import wait_until

EXAMPLE, = (code for code in manual.examples(manual.read("topics/checks.md"), "yaml") if "prometheus:" in code)
SERVICE = yaml.safe_load(EXAMPLE)
QUERY, ABOVE = (SERVICE["checks"]["errors"]["prometheus"][key] for key in ("query", "above"))
CONFIRM_S = 60 * int(SERVICE["policy"]["confirm"].removesuffix("m"))

STORY_S, TROUBLE_S, STEP_S = 1200, 480, 5
START = int(time.time()) // 7200 * 7200 - 2 * 7200  # where a block of Prometheus begins
# By the seconds since the trouble began, the requests so far with each status. A counter appears with its first use.
STORIES = {
    "no errors": lambda t: {200: 1000 + t},
    "idle": lambda t: {200: 7, 500: 1},
    "burst": lambda t: {200: 1000 + t - min(max(t + 25, 0), 50), 500: 1 + min(max(t + 25, 0), 50)},
    "outage": lambda t: {200: 1000 + min(t, 0), 500: max(t, 0)},
    "only errors": lambda t: {500: 1000 + t},
}


def samples():
    rows = sorted((story, code, START + place * STORY_S + second, count)
                  for place, (story, counts) in enumerate(STORIES.items()) for second in range(0, STORY_S, 60)
                  for code, count in counts(second - TROUBLE_S).items() if count > 0)
    return "".join(f'http_requests_total{{instance="{story}",code="{code}"}} {count} {at}\n'
                   for story, code, at, count in rows) + "# EOF\n"


@pytest.fixture
def prometheus(tmp_path):
    """The URL of its API."""
    (tmp_path / "samples").write_text(samples())
    (tmp_path / "prometheus.yml").write_text("")
    subprocess.run(["promtool", "tsdb", "create-blocks-from", "openmetrics", "samples", "series"],
                   cwd=tmp_path, check=True, capture_output=True, timeout=60)
    port, = noctua.free_ports(1)
    server = noctua.Process("prometheus", [
        *noctua.ENDS_WITH_US, "prometheus", f"--config.file={tmp_path / 'prometheus.yml'}",
        f"--web.listen-address=127.0.0.1:{port}", f"--storage.tsdb.path={tmp_path / 'series'}"], tmp_path / "log")
    url = f"http://127.0.0.1:{port}/api/v1"
    server.start()
    try:
        wait_until(lambda: ask(f"{url}/query", query="1") is not None, 30, "Prometheus answers")
        yield url
    finally:
        server.kill()


def ask(url, **form):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(url, urllib.parse.urlencode(form).encode(), timeout=30) as answer:
            return json.load(answer)["data"]["result"]
    except urllib.error.URLError:
        return None


def values(url, story, query=QUERY):
    """The query's value every STEP_S, from a minute before the trouble to the story's end. NaN is no data."""
    begin = START + list(STORIES).index(story) * STORY_S
    results = [ask(f"{url}/query", query=query, time=begin + second)
               for second in range(TROUBLE_S - 60, STORY_S, STEP_S)]
    return [float(result[0]["value"][1]) if len(result) > 0 else math.nan for result in results]


def longest_failure_s(found):
    runs = itertools.groupby(value > ABOVE for value in found)
    return STEP_S * max((len(list(run)) for fails, run in runs if fails), default=0)


def test_the_query_tells_an_outage_from_a_burst_and_from_no_data(prometheus):
    assert set(values(prometheus, "no errors")) == {0}
    assert all(map(math.isnan, values(prometheus, "idle")))
    assert all(map(math.isnan, values(prometheus, "no errors", QUERY.replace("requests", "request"))))
    assert 0 < longest_failure_s(values(prometheus, "burst")) < CONFIRM_S
    assert longest_failure_s(values(prometheus, "outage")) > CONFIRM_S
    assert set(values(prometheus, "only errors")) == {1}


def test_the_example_needs_its_confirm(tmp_path):
    def validate(service):
        spec = {"version": 1, "regions": {"us-east-1": {}, "us-west-2": {}, "eu-west-1": {"role": "witness"}},
                "services": {"shop": {"home": "us-east-1", "dns": "none", **service}}}
        (tmp_path / "spec.yaml").write_text(yaml.safe_dump(spec, width=1000))
        done = subprocess.run([noctua.NOCTUACTL, "spec", "validate", tmp_path / "spec.yaml"],
                              capture_output=True, text=True, check=True, timeout=60)
        return done.stdout + done.stderr

    assert "warning" not in validate(SERVICE)
    assert "outlasts `confirm`" in validate({"checks": SERVICE["checks"]})
