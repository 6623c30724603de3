"""Reads the recorded replies of real MongoDB servers, and compares them with the replies of the world's replica set.

mongo_replay.py sends the requests.
"""

import datetime
import json

from bson import json_util


def plain(number):
    if isinstance(number, dict):
        return float(next(iter(number.values())))
    return number


def succeeded(entry):
    reply = entry.get("reply")
    return isinstance(reply, dict) and plain(reply.get("ok", 0)) == 1


def instant(entry):
    text = entry["time"].replace("Z", "+00:00")
    return int(datetime.datetime.fromisoformat(text).timestamp() * 1000)


def shape(value):
    if isinstance(value, dict):
        return {key: shape(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [shape(inner) for inner in value]
    return type(value).__name__


def essence(reply):
    trouble = reply.get("writeConcernError") or {}
    errors = reply.get("writeErrors") or []
    return [reply.get("ok"), reply.get("code"), reply.get("codeName"), trouble.get("code"),
            [error.get("code") for error in errors]]


# The members of a command's reply that come and go in the recordings themselves.
RACY = {"replSetInitiate": ["$clusterTime", "operationTime"]}


def difference(command, expected, reply):
    """Why the replies differ, or None. What is racy in the recording itself isn't looked at."""
    expected, reply = (json_util.loads(json.dumps(x)) for x in (expected, reply))
    for key in RACY.get(command, []):
        expected.pop(key, None)
        reply.pop(key, None)
    if essence(expected) != essence(reply):
        return f"{essence(reply)}, not {essence(expected)}"
    return shape_difference(shape(expected), shape(reply), "")


def shape_difference(expected, reply, path):
    if type(expected) is not type(reply):
        return f"{path}: {reply}, not {expected}"
    if isinstance(expected, dict):
        missing = sorted(set(expected) - set(reply))
        extra = sorted(set(reply) - set(expected))
        if missing or extra:
            return f"{path}: without {missing}, with {extra}"
        inner = (shape_difference(expected[k], reply[k], f"{path}.{k}") for k in expected)
        return next(filter(None, inner), None)
    if isinstance(expected, list):
        pairs = zip(expected, reply)
        return next(filter(None, (shape_difference(a, b, f"{path}[]") for a, b in pairs)), None)
    return None if expected == reply else f"{path}: {reply}, not {expected}"
