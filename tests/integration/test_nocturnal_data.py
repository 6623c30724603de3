"""The scenarios of deploy/nocturnal/README.md that restore data: real mongodump and mongorestore, and a real mongod.

The group watches the test world's replica set. One mongod holds the data, as production and as the scratch server.
"""

import os
import re
from pathlib import Path

import mongod
import noctua
import nocturnal
import pytest

pytestmark = [pytest.mark.real, pytest.mark.slow]

COUNTS = {"users": 300, "duties": 200, "applications": 100}


@pytest.fixture
def server(tmp_path):
    if not os.environ.get("NOCTUA_MONGO_TOOLS"):
        pytest.skip("no mongodump: set NOCTUA_MONGO_TOOLS to its folder")
    server = mongod.Member(mongod.program(mongod.VERSIONS[-1]), tmp_path / "data", noctua.free_ports(1)[0], [], {})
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
def platform(tmp_path, receiver, server):
    with nocturnal.running(tmp_path, receiver) as platform:
        for tool in ("bsondump", "mongodump", "mongoexport", "mongorestore"):
            (platform.outside / "bin" / tool).symlink_to(Path(os.environ["NOCTUA_MONGO_TOOLS"]) / tool)
        for name in ("production", "scratch"):
            platform.put_secret(f"mongo-{name}.yaml", f"uri: mongodb://{server.host}/\n")
        yield platform


def counts(database):
    """Of the documents that are as they were made."""
    return {name: database[name].count_documents({"email": {"$regex": "@example.org$"}})
            for name in database.list_collection_names()}


def stored(platform, folder):
    return sorted((platform.outside / "s3" / "nocturnal-backups-us-east-1" / folder).glob("*.tar.gz"))


def back_up(platform):
    with platform.leader_killed_at("aws s3 cp"):
        platform.start("backup")
    detail = platform.wait_for("backup", "done")["steps"][0]["detail"]
    assert "600 documents" in detail and len(stored(platform, "backups")) == 1
    return re.search(r"\d{8}_\d{6}", detail)[0]


def lose_the_database(platform, database, backup):
    database.client.drop_database(database)
    platform.start("backup")
    assert "is empty" in platform.wait_for("backup", "asks")["steps"][0]["detail"]
    platform.start("restore-database", backup=backup)
    number = platform.wait_for("restore-database", "asks")["number"]
    assert platform.group.ctl("runs", "approve", number, check=False).returncode != 0, "the starter approves"
    with platform.leader_killed_at("aws s3 cp"):
        platform.approve("restore-database")
    platform.approve("restore-database")
    assert "600 documents restored" in platform.wait_for("restore-database", "done")["steps"][2]["detail"]
    assert counts(database) == COUNTS and "email_1" in database.users.index_information()
    platform.wait_until_told("users", "initial", "resolution")


def corrupt_a_collection(platform, database, backup):
    database.users.update_many({"_id": {"$lt": 50}}, {"$unset": {"email": ""}})
    database.duties.insert_one({"email": "newer@example.org"})
    platform.start("restore-collection", backup=backup, collection="users")
    with platform.leader_killed_at("aws s3 cp --only-show-errors s3://"):
        platform.approve("restore-collection")
    platform.approve("restore-collection")
    platform.wait_for("restore-collection", "done")
    assert counts(database) == {**COUNTS, "duties": 201}
    assert len(stored(platform, "damaged")) == 1


def suffer_a_breach(platform, database, backup):
    database.users.insert_one({"email": "intruder@example.org"})
    platform.start("recover-from-breach", backup=backup, tag="v41")
    with platform.leader_killed_at("aws eks"):
        platform.approve("recover-from-breach")
    platform.approve("recover-from-breach")
    platform.wait_for("recover-from-breach", "done")
    assert counts(database) == COUNTS
    assert [line.rpartition("/")[2] for line in platform.calls("kubectl") if "set image" in line] == ["nocturnal:v41"]


def try_the_backup(platform, database):
    database.client.drop_database(database)
    archive, = stored(platform, "backups")
    whole = archive.read_bytes()
    archive.write_bytes(whole[:-1])
    platform.start("restore-test")
    run = platform.wait_for("restore-test", "asks")
    assert "is damaged" in run["steps"][0]["detail"] and counts(database) == {}
    archive.write_bytes(whole)
    platform.group.ctl("runs", "retry", run["number"])
    platform.wait_for("restore-test", "done")
    assert counts(database) == COUNTS


def test_one_backup_serves_every_restore(platform, database):
    backup = back_up(platform)
    lose_the_database(platform, database, backup)
    corrupt_a_collection(platform, database, backup)
    suffer_a_breach(platform, database, backup)
    try_the_backup(platform, database)
