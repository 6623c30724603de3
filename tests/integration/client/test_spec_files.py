"""A spec that is split over the files of a directory, one a service: as one, and errors in their own."""

import json
import subprocess

import noctua
import pytest
import yaml

MAIN = """version: 1
regions:
  us-east-1: {}
  us-west-2: {}
  eu-west-1: {role: witness}
"""


def service(name, indent="  ", confirm="30s", more=""):
    lines = f"""{name}:
  mode: auto
  home: us-east-1
  checks:
    api: {{url: 'https://$region.{name}.example.com/health'}}
  policy: {{confirm: {confirm}}}
{more}"""
    return "".join(f"{indent}{line}\n" for line in lines.splitlines() if line)


def ctl(*arguments):
    return subprocess.run([str(noctua.NOCTUACTL), *map(str, arguments)], capture_output=True,
                          text=True, timeout=30, check=False)


def write(directory, **files):
    directory.mkdir(exist_ok=True)
    for name, text in files.items():
        (directory / f"{name}.yaml").write_text(text)
    return directory


def test_one_file_a_service(tmp_path):
    """Whatever their indentation; what isn't YAML is left alone."""
    split = write(tmp_path / "split", main=MAIN, web="services:\n" + service("web"),
                  data="version: 1\n# ours\nservices:\n\n# the database\n" + service("data", "      "))
    (split / "README.md").write_text("not a spec")
    (split / "more.json").write_text("{}")
    (split / ".hidden.yaml").write_text("[")
    whole = tmp_path / "whole.yaml"
    whole.write_text(MAIN + "services:\n" + service("data") + service("web"))
    done = ctl("spec", "validate", split)
    assert done.returncode == 0 and f"{split} is good" in done.stdout, done
    assert f"{split}/more.json: warning: left out" in done.stderr and "README" not in done.stderr
    same = ctl("spec", "diff", split, "--against", whole)
    assert same.returncode == 0 and same.stdout == "", same


def test_services_in_the_main_file_too(tmp_path):
    split = write(tmp_path / "split", main=MAIN + "services:\n" + service("web", "    "),
                  data="services:\n" + service("data"))
    whole = tmp_path / "whole.yaml"
    whole.write_text(MAIN + "services:\n" + service("data") + service("web"))
    assert ctl("spec", "validate", split).returncode == 0
    assert ctl("spec", "diff", whole, "--against", split).returncode == 0


def as_json(text):
    return json.dumps(yaml.safe_load(text), indent=2)


def as_windows(text):
    return "\ufeff" + text.replace("\n", "\r\n")


def sorted_keys(text):
    """As PyYAML and Terraform's yamlencode write it: `services` comes before `version`."""
    return yaml.safe_dump(yaml.safe_load(text))


@pytest.mark.parametrize("form", [
    as_json, as_windows, sorted_keys, lambda text: yaml.safe_dump(yaml.safe_load(text), indent=4),
    lambda text: "---\n" + text + "...\n", lambda text: "%YAML 1.1\n---\n# ours\n" + text + "---\n",
    lambda text: yaml.safe_dump(yaml.safe_load(text), default_flow_style=True),
], ids=["json", "windows", "sorted", "indent", "dots", "dashes", "flow"])
def test_files_as_tools_write_them(tmp_path, form):
    """Each form for the main file, for another one, and for both."""
    web, data = (service(name).replace("/health'", "/health', match: \"a: \\\"b\\\"\\\\\\nc\"")
                 for name in ("web", "data"))
    main, part = MAIN + "services:\n" + web, "services:\n" + data
    whole = tmp_path / "whole.yaml"
    whole.write_text(MAIN + "services:\n" + data + web)
    for name, files in {"main": (form(main), part), "part": (main, form(part)),
                        "both": (form(main), form(part)),
                        "null": (form(MAIN + "services: null\n"), main[len(MAIN):], part),
                        "none": (form(MAIN + "services: {}\n"), main[len(MAIN):], part)}.items():
        split = tmp_path / name
        split.mkdir()
        for i, text in enumerate(files):
            (split / f"{i}.yaml").write_bytes(text.encode())
        done = ctl("spec", "validate", split)
        assert done.returncode == 0, (name, done.stderr)
        same = ctl("spec", "diff", whole, "--against", split)
        assert same.returncode == 0, (name, same)


@pytest.mark.parametrize("save", [
    lambda text: text.replace("\n", "\r\n").encode("utf-16"), lambda text: text.replace("\n", "\r").encode(),
], ids=["utf-16", "cr"])
def test_any_encoding_and_line_end_that_yaml_allows(tmp_path, save):
    def validate(data):
        done = subprocess.run([noctua.NOCTUACTL, "spec", "validate", "-"], input=data, capture_output=True, timeout=30)
        return done.returncode, done.stdout, done.stderr

    good, wrong = (MAIN + "services:\n" + service("web", confirm=confirm) for confirm in ("30s", "sööner"))
    large = good + "# a comment\n" * 20000  # only its text fits the limit
    for text, status in [(good, 0), (wrong, 2), (large, 0)]:
        clean = validate(text.encode())
        assert clean[0] == status and validate(save(text)) == clean
    split = write(tmp_path / "split")
    for name, text in {"main.yaml": MAIN, "web.yaml": good[len(MAIN):], "api.txt": good[len(MAIN):]}.items():
        (split / name).write_bytes(save(text))
    (tmp_path / "whole.yaml").write_text(good)
    same = ctl("spec", "diff", split, "--against", tmp_path / "whole.yaml")
    assert same.returncode == 0 and same.stdout == "" and "api.txt: warning: left out" in same.stderr, same


def test_what_is_left_out_is_named(tmp_path):
    split = write(tmp_path / "split", main=MAIN, web="services:\n" + service("web"))
    named = ["api.yaml.txt", "api.json", "api.ymal", "more/deeper/search.yml"]
    for name in named + ["README.md", "web.yaml~", ".git/a.yaml"]:
        (split / name).parent.mkdir(parents=True, exist_ok=True)
        (split / name).write_text("services:\n" + service("api"))
    (split / "programs").mkdir()
    (split / "programs" / "backup.sh").write_text("true\n")
    done = ctl("spec", "validate", split)
    assert done.returncode == 0, done
    assert {line.split(":")[0] for line in done.stderr.splitlines() if "warning: left out" in line} == {
        str(split / name.split("/")[0]) for name in named}


def test_an_error_in_json_is_told_where_it_was_written(tmp_path):
    split = write(tmp_path / "split", main=MAIN)
    text = as_json("services:\n" + service("web", confirm="soon"))
    (split / "web.yaml").write_text(text)
    lines = text.splitlines()
    (line,) = [i for i, words in enumerate(lines) if "soon" in words]
    done = ctl("spec", "validate", split)
    assert f"{split}/web.yaml:{line + 1}:{lines[line].index('soon')}: error: confirm" in done.stderr


def test_an_error_is_told_where_it_was_written(tmp_path):
    """File, line and column are those of the part, not of the whole."""
    split = write(tmp_path / "split", main=MAIN, a="services:\n" + service("web"),
                  z="# ours\nservices:\n" + service("data", "        ", confirm="soon"))
    done = ctl("spec", "validate", split)
    assert done.returncode == 2
    (line,) = [line for line in done.stderr.splitlines() if "error" in line]
    text = (split / "z.yaml").read_text().splitlines()
    assert line.startswith(f"{split}/z.yaml:8:{text[7].index('soon') + 1}: error: confirm:"), line


@pytest.mark.parametrize("files, words", [
    ({"a": "services:\n" + service("web")}, "must have `regions`"),
    ({"a": MAIN, "b": MAIN}, "must have `regions`"),
    ({}, "is a directory without .yaml files"),
    ({"main": MAIN, "web": "services: {}\n"}, "web.yaml: error: `services:` with one or more"),
    ({"main": MAIN, "web": ""}, "web.yaml: error: `services:` with one or more"),
    ({"main": MAIN, "web": "runbooks: {}\nservices:\n" + service("web")},
     "web.yaml:1:1: error: 'runbooks' belongs into"),
    ({"main": MAIN, "a": "services:\n" + service("web"), "b": "services:\n" + service("web")},
     "b.yaml:2:3: error"),
    ({"main": MAIN, "web": "services: [\n"}, "web.yaml:2"),
], ids=range(8))
def test_what_does_not_fit_together(tmp_path, files, words):
    done = ctl("spec", "validate", write(tmp_path / "split", **files))
    assert done.returncode == 2, done
    assert words in done.stderr, done.stderr


def test_it_is_applied_as_one(bare_group, tmp_path):
    split = write(tmp_path / "split", main=MAIN, web="services:\n" + service("web"),
                  data="services:\n" + service("data"))
    bare_group.ctl("spec", "apply", split)
    names = {s["name"] for s in bare_group.ask("status")["services"]}
    assert names == {"web", "data"}
    assert bare_group.ctl("spec", "diff", split).returncode == 0
