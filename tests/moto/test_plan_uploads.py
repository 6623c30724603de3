"""sync-uploads.sh of deploy/nocturnal, with the real aws CLI. moto replicates nothing, like S3 in an outage."""

import time

import aws_tools
import pytest
from plan import EAST, WEST, Plan

pytestmark = pytest.mark.real

ODD = "-a b/../ü\t\"'\\$(x)*%41+&#?versionId=1/"  # moto can't store a key with a line break


def bucket(region):
    return f"nocturnal-uploads-{region}"


class Uploads:
    def __init__(self, tools):
        self.tools = tools
        for region in (EAST, WEST):
            tools.make_bucket(bucket(region), region)

    def call(self, operation, region, **parameters):
        return self.tools.call("s3", operation, region, Bucket=bucket(region), **parameters)

    def put(self, region, key, text, **more):
        return self.call("put_object", region, Key=key, Body=text.encode(), **more)["VersionId"]

    def delete(self, region, key):
        self.call("delete_object", region, Key=key)

    def read(self, region):
        keys = [found["Key"] for found in self.call("list_objects_v2", region).get("Contents", [])]
        return {key: self.call("get_object", region, Key=key)["Body"].read().decode() for key in keys}

    def writes(self):
        return self.tools.requests(" PUT /") + self.tools.requests(" DELETE /")


def next_second():
    """S3 tells the time of a write in whole seconds."""
    time.sleep(1.01 - time.time() % 1)


def once(action):
    actions = [action]

    def hook():
        if actions:
            actions.pop()()
    return hook


@pytest.fixture
def uploads(plan):
    return Uploads(plan.tools)


def test_a_failover_writes_and_the_way_home(plan, uploads):
    for region in (EAST, WEST):
        for key in ("contract", "passport", "same size"):
            uploads.put(region, key, "before")
    uploads.put(EAST, ODD, "never replicated", ContentType="image/png", Metadata={"owner": "ann"}, Tagging="scan=ok")
    next_second()
    uploads.put(EAST, "same size", "latest")

    plan.tools.set_dead(EAST)
    assert "only a switchover" in plan.run("sync-uploads.sh --if-switchover", WEST, "failover")
    assert plan.tools.requests() == []
    assert "run region-is-back" in plan.refuses("sync-uploads.sh", WEST, "failover")
    assert "retry this step" in plan.refuses("sync-uploads.sh --if-switchover", WEST, "switchover")
    uploads.put(WEST, "contract", "signed after the failover")
    uploads.delete(WEST, "passport")

    plan.tools.set_dead()
    summary = plan.run("sync-uploads.sh", WEST)
    expected = {"contract": "signed after the failover", "same size": "latest", ODD: "never replicated"}
    assert uploads.read(WEST) == expected and summary.endswith(": 2 copied")
    copied = uploads.call("head_object", WEST, Key=ODD)
    assert (copied["ContentType"], copied["Metadata"]["owner"]) == ("image/png", "ann")
    assert uploads.call("get_object_tagging", WEST, Key=ODD)["TagSet"] == [{"Key": "scan", "Value": "ok"}]
    assert plan.run("sync-uploads.sh", WEST).endswith(": 0 copied") and len(uploads.writes()) == 2

    summary = plan.run("sync-uploads.sh --if-switchover", EAST, "switchover")
    assert summary.endswith(f": 1 copied; 1 deleted in {WEST} still exist in {EAST}")
    assert uploads.read(EAST) == {**expected, "passport": "before"}

    # Until DNS has sent all users home, they write to both buckets. Then after-move runs.
    uploads.put(WEST, "late", "after the switchover's copy")
    uploads.put(WEST, "contract", "late")
    next_second()
    uploads.put(EAST, "contract", "last")
    plan.run("sync-uploads.sh", EAST, "switchover")
    assert uploads.read(EAST) == {**expected, "passport": "before", "contract": "last",
                                  "late": "after the switchover's copy"}


def test_users_write_just_before_the_copy(plan, uploads):
    """The copy is younger than their writes, in either bucket, but must not win. Only a person deletes a file."""
    uploads.put(WEST, "deleted", "older")
    next_second()
    for key in ("replaced", "deleted", "late"):
        uploads.put(EAST, key, "old")
    next_second()

    def then_wait(action, *arguments):
        return once(lambda: (action(*arguments), next_second()))

    with (plan.tools.before(f"PUT /{bucket(WEST)}/replaced", then_wait(uploads.put, WEST, "replaced", "the user's")),
          plan.tools.before(f"PUT /{bucket(WEST)}/late", then_wait(uploads.put, EAST, "late", "the late user's")),
          plan.tools.before(f"PUT /{bucket(WEST)}/deleted", then_wait(uploads.delete, WEST, "deleted"))):
        assert "delete them again" in plan.refuses("sync-uploads.sh", WEST)
    assert 'revived "deleted"\n' in plan.output and not plan.tools.requests(" DELETE /")
    assert uploads.read(WEST) == {"replaced": "the user's", "late": "the late user's", "deleted": "old"}


def test_an_inherited_mark_does_not_count(plan, uploads):
    """Users' files can have the mark of another key, or one from long ago."""
    mark = {"copy-of": f"{uploads.put(EAST, 'file', 'first')} {int(time.time())}"}
    restored = {"copy-of": f"{uploads.put(EAST, 'restored', 'first')} {int(time.time()) - 3600}"}
    uploads.put(EAST, "renamed", "first")
    next_second()
    for key in ("renamed", "restored"):
        uploads.put(EAST, key, "second")
    next_second()
    uploads.put(WEST, "renamed", "first", Metadata=mark)
    uploads.put(WEST, "restored", "first", Metadata=restored)

    plan.run("sync-uploads.sh", WEST)
    assert uploads.read(WEST) == {"file": "first", "renamed": "first", "restored": "first"}


def test_buckets_that_replicate(plan, uploads):
    """A replica has the ID and the time of its source. An interrupted run has left a copy on top of a user's file."""
    def version(region, key, text, **more):
        return uploads.put(region, key, text, **more), uploads.call("head_object", region, Key=key)

    original = version(EAST, "hidden", "old")
    next_second()
    replicated = {"hidden": [original, version(WEST, "hidden", "the user's")], "same": [version(EAST, "same", "text")]}
    next_second()
    mark = {"copy-of": f"{original[0]} {int(time.time())}"}
    replicated["hidden"].append(version(WEST, "hidden", "old", Metadata=mark))
    listing = "".join(
        f"<Version><Key>{key}</Key><VersionId>{identifier}</VersionId><Size>{head['ContentLength']}</Size>"
        f"<IsLatest>{str(identifier == versions[-1][0]).lower()}</IsLatest><ETag>{head['ETag']}</ETag>"
        f"<LastModified>{head['LastModified'].isoformat()}</LastModified></Version>"
        for key, versions in replicated.items() for identifier, head in reversed(versions))
    answer = 200, {}, f"<ListVersionsResult>{listing}</ListVersionsResult>".encode()
    with (plan.tools.before(f"GET /{bucket(EAST)}?versions", lambda: answer),
          plan.tools.before(f"GET /{bucket(WEST)}?versions", lambda: None if uploads.writes() else answer)):
        assert plan.run("sync-uploads.sh", WEST).endswith(": 1 copied")
    assert uploads.read(WEST) == {"hidden": "the user's"} and not plan.tools.requests("same")


@pytest.fixture
def plan_with_short_pages(tmp_path, monkeypatch):
    monkeypatch.setenv("MOTO_S3_DEFAULT_MAX_KEYS", "20")
    with aws_tools.running(tmp_path / "tools") as tools:
        yield Plan(tmp_path, tools)


def test_many_files_a_large_one_and_one_that_fails(plan_with_short_pages):
    plan = plan_with_short_pages
    uploads = Uploads(plan.tools)
    for number in range(50):
        uploads.put(EAST, f"{number:04}", "")
        uploads.put(WEST, f"{number:04}", "")
    for key, text in {"erased": "x", "forbidden": "x", "large": "x" * 9_000_000}.items():
        uploads.put(EAST, key, text, ContentType="video/mp4")
    plan.set("LARGEST_COPY=1000")
    replicated = 200, {"x-amz-replication-status": "COMPLETED", "Content-Length": "1"}, b""
    with (plan.tools.refusing(f"PUT /{bucket(WEST)}/forbidden"),
          plan.tools.before(f"HEAD /{bucket(EAST)}/erased", lambda: replicated)):
        assert plan.refuses("sync-uploads.sh", WEST).startswith(f"1 upload(s) of {EAST} were not copied")
    assert [found["Key"] for found in uploads.call("list_objects_v2", WEST, StartAfter="a")["Contents"]] == ["large"]
    large = uploads.call("head_object", WEST, Key="large")
    assert (large["ContentLength"], large["ContentType"], *large["Metadata"]) == (9_000_000, "video/mp4", "copy-of")
    assert plan.tools.requests("key-marker")
    assert len(plan.tools.requests()) < 40, "a file that is current costs no request of its own"


def test_success_needs_versioning_and_the_copy_in_the_bucket(plan, uploads):
    uploads.put(EAST, "file", "text")
    with plan.tools.before("PUT /", lambda: (200, {}, b"<CopyObjectResult></CopyObjectResult>")):
        assert "were not copied" in plan.refuses("sync-uploads.sh", WEST)
    uploads.call("put_bucket_versioning", WEST, VersioningConfiguration={"Status": "Suspended"})
    assert "versioning" in plan.refuses("sync-uploads.sh", WEST)
    assert uploads.read(WEST) == {}
