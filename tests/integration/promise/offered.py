"""What a version says that it offers: its commands with their options, and its HTTP paths."""

import re
import subprocess
from collections import namedtuple

import noctua
import released

Usage = namedtuple("Usage", "least_arguments options")


def output_of(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def commands(noctuactl, noctuad):
    """{"noctuactl nodes add": Usage(1, {"--reason"}), ...}, from the programs' own tables."""
    found = {}
    table = output_of(noctuactl, "reference", "markdown").partition("| command |")[2].partition("\n\n")[0]
    for usage, options in re.findall(r"^\| `(.*?)` \|.*\|(.*)\|$", table, re.M):
        words = [word for word in usage.split() if re.fullmatch(r"[a-z-]+", word)]
        required = [word for word in usage.split()[len(words):] if not word.startswith("[")]
        found[" ".join(["noctuactl", *words])] = Usage(len(required), set(re.findall(r"--[a-z-]+", options)))
    text = output_of(noctuad, "--help")
    options = set(re.findall(r"^ +(?:-., )?(--[a-z-]+)", text, re.M))
    found["noctuad"] = Usage(0, options)
    for word in re.findall(r"^  ([a-z]+)  ", text.partition("Commands:")[2], re.M):
        found[f"noctuad {word}"] = Usage(0, options)
    assert {"noctuactl spec apply", "noctuad join"} <= found.keys(), f"the help has a new form: {found}"
    return found


def paths():
    """As the last release's manual lists them, with S for a service and R for a region. Its table of routes
    shows whether the manual has forgotten one."""
    def lines(pattern, *files):
        return output_of("git", "-C", noctua.ROOT, "grep", "-h", "-E", pattern, released.last_commit(), "--", *files)

    listed = re.findall(r"^\| `(/.*?)`", lines(r"^\| `/", "*/http.md"), re.M)
    source = lines("", "coordinator/endpoints/paths.h")
    header = source.partition("#define HTTP_ROUTE_TABLE")[2].partition("\n\n")[0]
    routes = set(re.findall(r'"(\w+)"', header))
    assert "active" in routes, f"the table of routes has a new form: {header}"
    forgotten = routes - {"page", "other"} - {segment for path in listed for segment in path.split("/")}
    assert not forgotten, f"the manual of {released.LAST.name} lists no path for {forgotten}"
    return sorted({*listed, "/"})
