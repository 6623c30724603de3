#!/usr/bin/python3
"""Checks that an incomplete change to the fields of the spec doesn't compile.

Usage: test_spec_fields.py BUILD_DIRECTORY SPEC_FIELDS_DEF

Each case compiles codec/spec_tables.c with an edited copy of core/spec_fields.def.
"""

import json
import pathlib
import shlex
import subprocess
import sys
import tempfile

ROW = "FIELD_BOOL(has_standby, ANY_LEVEL)"
CASES = [
    ("the unchanged table", ROW, True),
    ("a protobuf field without a row", "", False),
    ("a row without a protobuf field", "FIELD_BOOL(tomorrow, ANY_LEVEL)", False),
    ("a row without a feature level", "FIELD_BOOL(has_standby)", False),
]


def compiles(build, table):
    commands = json.loads((build / "compile_commands.json").read_text())
    command = next(c["command"] for c in commands if c["file"].endswith("codec/spec_tables.c"))
    words = shlex.split(command)
    first_include = next(i for i, word in enumerate(words) if word.startswith("-I"))
    compiler, options = words[:first_include], words[first_include:words.index("-MD")]
    with tempfile.TemporaryDirectory() as folder:
        copy = pathlib.Path(folder, "core/spec_fields.def")
        copy.parent.mkdir()
        copy.write_text(table)
        # Without -Werror, as in a user's build.
        check = [*compiler, f"-I{folder}", *options, "-Wno-error", "-fsyntax-only", words[-1]]
        return subprocess.run(check, cwd=build, check=False, timeout=60).returncode == 0


def main():
    build, table = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]).read_text()
    assert table.count(ROW) == 1
    for name, row, expected in CASES:
        assert compiles(build, table.replace(ROW, row)) == expected, name


if __name__ == "__main__":
    main()
