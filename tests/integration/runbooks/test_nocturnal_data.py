"""The scenarios of deploy/nocturnal/README.md that restore data or deploy an image, with the real tools.

The group watches the test world's replica set. One real mongod holds the data, as production and as the scratch
server. The programs reach moto, and a real Kubernetes API server.
"""

import datetime
import io
import os
import re
import tarfile
from pathlib import Path

import eks_cluster
import mongod
import noctua
import nocturnal
import pytest
from nocturnal import EAST, WEST

pytestmark = [pytest.mark.real, pytest.mark.slow]

COUNTS = {"users": 300, "duties": 200, "applications": 100}
BUCKET = f"nocturnal-backups-{EAST}"
IMAGE = f"123456789012.dkr.ecr.{EAST}.amazonaws.com/nocturnal"


@pytest.fixture
def tools(own_network, tmp_path):
    nocturnal.require_servers("NOCTUA_MONGO_TOOLS")
    with nocturnal.running_tools(tmp_path / "tools") as tools:
        for tool in ("bsondump", "mongodump", "mongoexport", "mongorestore"):
            (tools.bin / tool).symlink_to(Path(os.environ["NOCTUA_MONGO_TOOLS"]) / tool)
        yield tools


@pytest.fixture
def server(own_network, tmp_path):
    server = mongod.Member(mongod.program(mongod.VERSIONS[-1]), tmp_path / "data", noctua.free_ports(1)[0],
                           ["--setParameter", "ttlMonitorSleepSecs=1"], {})
    server.process.arguments = [word for word in server.process.arguments if word not in ("--replSet", mongod.SET)]
    try:
        server.start_and_wait()
        yield server
    finally:
        server.end()


@pytest.fixture
def database(server):
    with server.client() as client:
        for name, count in COUNTS.items():
            client.nocturnal[name].insert_many({"_id": i, "email": f"{i}@example.org"} for i in range(count))
        client.nocturnal.users.create_index("email")
        yield client.nocturnal


@pytest.fixture
def platform(tools, tmp_path, receiver, server):
    settings = tools.prepare_breach([EAST, WEST])
    with nocturnal.running(tmp_path, receiver, tools=tools, settings=settings) as platform:
        for name in ("production", "scratch"):
            platform.put_secret(f"mongo-{name}.yaml", f"uri: mongodb://{server.host}/\n")
        yield platform


def counts(database):
    """Of the documents that are as they were made."""
    return {name: database[name].count_documents({"email": {"$regex": "@example.org$"}})
            for name in database.list_collection_names()}


def stored(tools, folder):
    return nocturnal.stored(tools, EAST, folder, ".tar.gz")


def back_up(platform):
    with platform.leader_killed_at(f"PUT /{BUCKET}/"):
        platform.start("backup")
    detail = platform.wait_for("backup", "done")["steps"][0]["detail"]
    assert "600 documents" in detail and len(stored(platform.tools, "backups")) == 1
    return re.search(r"\d{8}_\d{6}", detail)[0]


def lose_the_database(platform, database, backup):
    database.client.drop_database(database)
    platform.start("backup")
    assert "is empty" in platform.wait_for("backup", "asks")["steps"][0]["detail"]
    platform.start("restore-database", backup=backup)
    number = platform.wait_for("restore-database", "asks")["number"]
    assert platform.group.ctl("runs", "approve", number, check=False).returncode != 0, "the starter approves"
    with platform.leader_killed_at(f"GET /{BUCKET}/"):
        platform.approve("restore-database")
    platform.approve("restore-database")
    assert "600 documents restored" in platform.wait_for("restore-database", "done")["steps"][2]["detail"]
    assert counts(database) == COUNTS and "email_1" in database.users.index_information()
    platform.wait_until_told("users", "initial", "resolution")


def corrupt_a_collection(platform, database, backup):
    database.users.update_many({"_id": {"$lt": 50}}, {"$unset": {"email": ""}})
    database.users.insert_one({"email": "good-and-new@example.org"})
    database.duties.insert_one({"email": "newer@example.org"})
    platform.start("restore-collection", backup=backup, collection="users")
    with platform.leader_killed_at(f"GET /{BUCKET}/"):
        platform.approve("restore-collection")
    platform.approve("restore-collection")
    platform.wait_for("restore-collection", "done")
    assert counts(database) == {**COUNTS, "duties": 201}
    kept, = stored(platform.tools, "damaged")
    with tarfile.open(fileobj=io.BytesIO(nocturnal.read_stored(platform.tools, EAST, kept))) as archive:
        assert b"good-and-new" in archive.extractfile("./nocturnal/users.bson").read()


def try_the_backup(platform, database):
    """The scratch server's address is that of production, whose newer data must stay."""
    tools, scratch, before = platform.tools, database.client.nocturnal_scratch, counts(database)
    key, = stored(tools, "backups")
    whole = nocturnal.read_stored(tools, EAST, key)
    tools.call("s3", "put_object", EAST, Bucket=BUCKET, Key=key, Body=whole[:-1])
    platform.start("restore-test")
    run = platform.wait_for("restore-test", "asks")
    assert "is damaged" in run["steps"][0]["detail"] and counts(scratch) == {}
    tools.call("s3", "put_object", EAST, Bucket=BUCKET, Key=key, Body=whole)
    platform.group.ctl("runs", "retry", run["number"])
    platform.wait_for("restore-test", "done")
    assert counts(scratch) == COUNTS != before == counts(database)


def contain_a_breach(platform):
    tools, told = platform.tools, len(platform.receiver.got)
    key = tools.make_access_key("ci")
    with platform.leader_killed_at("CreateNetworkAclEntry"):
        platform.start("contain-breach", key=key, address="203.0.113.7")
    platform.wait_for("contain-breach", "done")
    assert tools.call("iam", "list_access_keys", UserName="ci")["AccessKeyMetadata"][0]["Status"] == "Inactive"
    for region, acl in tools.acls.items():
        rules = tools.call("ec2", "describe_network_acls", region, NetworkAclIds=[acl])["NetworkAcls"][0]["Entries"]
        assert [rule["RuleAction"] for rule in rules if rule["CidrBlock"] == "203.0.113.7/32"
                and not rule["Egress"]] == ["deny"]
    assert tools.requests("RotateSecret") == [f"secretsmanager {EAST} RotateSecret"]
    assert len(platform.receiver.got) == told, "people decide who is told of a breach"


def recover_from_a_breach(platform, database, cluster, backup):
    database.users.insert_one({"email": "intruder@example.org"})
    platform.start("recover-from-breach", backup=backup, tag="v41")
    with platform.leader_killed_at(eks_cluster.DESCRIBE):
        platform.approve("recover-from-breach")
    platform.approve("recover-from-breach")
    platform.wait_for("recover-from-breach", "done")
    # One cluster plays both regions, and the standby's turn is the last.
    steps = platform.last_run("recover-from-breach")["steps"]
    assert steps[2]["detail"].endswith(f"in {EAST} runs nocturnal:v41") and counts(database) == COUNTS
    assert cluster.image() == f"{IMAGE.replace(EAST, WEST)}:v41" and platform.tools.requests(f"eks {WEST}")


def test_one_backup_serves_every_restore(platform, database):
    backup = back_up(platform)
    lose_the_database(platform, database, backup)
    corrupt_a_collection(platform, database, backup)
    try_the_backup(platform, database)


def test_a_breach_and_the_monthly_drill(platform, database, tmp_path):
    nocturnal.require_servers("NOCTUA_KUBERNETES")
    tools = platform.tools
    programs = platform.group.nodes["n1"].directory / "programs"

    def deploy(argument):
        done = tools.run(programs / "deploy.sh", argument, NOCTUA_FROM=EAST)
        assert done.returncode == 0, done
        return cluster.image().removeprefix(f"{IMAGE}:")

    def release(tag):
        cluster.kubectl("--namespace=nocturnal", "set", "image", "deployment/nocturnal-app", f"app={IMAGE}:{tag}")

    with eks_cluster.running(tmp_path / "cluster", tools, f"{IMAGE}:compromised") as cluster:
        platform.start("backup")
        backup = re.search(r"\d{8}_\d{6}", platform.wait_for("backup", "done")["steps"][0]["detail"])[0]
        contain_a_breach(platform)
        recover_from_a_breach(platform, database, cluster, backup)

        done = tools.run(programs / "deploy.sh", "--back", NOCTUA_FROM=EAST)
        assert done.returncode == 1 and "breach" in done.stderr and cluster.image().endswith(":v41"), done

        release("v42")
        cluster.kubectl("--namespace=nocturnal", "rollout", "status", "deployment/nocturnal-app")
        release("v43")
        assert deploy("--back") == "v42"  # so the drill's rollback is a second run
        platform.start("monthly-drill")
        platform.approve("monthly-drill")
        platform.approve("monthly-drill")
        steps = platform.wait_for("monthly-drill", "done")["steps"]
        assert [steps[i]["detail"].rpartition(":")[2] for i in (3, 5)] == ["v42", "v43"]
        assert cluster.image() == f"{IMAGE}:v43"

        assert deploy("--back") == "v42"
        release("v44")
        assert deploy("--forward") == "v44", "a newer release stays"
        assert [deploy("--undo"), deploy("--undo")] == ["v42", "v44"]


def test_restores_with_expiring_documents_and_of_one_collection(tools, server, database, tmp_path):
    """MongoDB deletes documents soon after their TTL index is restored. A collection's name may need escaping, too."""
    programs = nocturnal.install_programs(tmp_path / "etc", "")
    for name, path in {"production": "nocturnal", "scratch": ""}.items():
        (programs.parent / "secrets" / f"mongo-{name}.yaml").write_text(f"uri: mongodb://{server.host}/{path}\n")
    now = datetime.datetime.now(datetime.timezone.utc)
    server.command("setParameter", ttlMonitorEnabled=False)
    database.sessions.create_index("ends", expireAfterSeconds=0)
    database.sessions.insert_many({"ends": now + datetime.timedelta(days=days)} for days in (-1, 1) * 5)
    database["odd name/1"].insert_one({})
    database.create_collection("readings", timeseries={"timeField": "at"}, expireAfterSeconds=3600)
    database.readings.insert_one({"at": now})
    database.command("create", "people", viewOn="users", pipeline=[])
    done = tools.run(programs / "backup.sh", "backups", NOCTUA_FROM=EAST)
    assert done.returncode == 0, done
    server.command("setParameter", ttlMonitorEnabled=True)

    # The first count begins only after two passes of the TTL monitor, as in a restore that takes minutes.
    export, first = tools.bin / "mongoexport", tmp_path / "counting"
    real = export.readlink()
    export.unlink()
    export.write_text(f'#!/bin/sh\n[ -e {first} ] || sleep 2.5\ntouch {first}\nexec {real} "$@"\n')
    export.chmod(0o755)
    done = tools.run(programs / "restore.sh", "scratch", "latest", NOCTUA_FROM=EAST)
    assert done.returncode == 0 and "612 documents restored" in done.stdout, done
    scratch = database.client.nocturnal_scratch
    assert scratch.people.count_documents({}) == 300 and scratch.readings.count_documents({}) == 1
    assert scratch.sessions.index_information()["ends_1"]["expireAfterSeconds"] == 0
    noctua.wait_until(lambda: scratch.sessions.count_documents({}) == 5, 20, "the old sessions expire")

    # The damage leaves the count as it was, and the server's address names the database.
    for name in ("users", "duties"):
        database[name].update_many({}, {"$set": {"email": "changed"}})
    done = tools.run(programs / "restore.sh", "production", "latest", "users", NOCTUA_FROM=EAST)
    assert done.returncode == 0 and (counts(database)["users"], counts(database)["duties"]) == (300, 0), done

    with tools.before(f"GET /{BUCKET}/backups/", lambda: (200, {}, b"something else")):
        done = tools.run(programs / "backup.sh", "backups", NOCTUA_FROM=EAST)
    assert done.returncode == 1 and "differs from what was uploaded" in done.stderr, done
