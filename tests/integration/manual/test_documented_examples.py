"""Every command and example of the manual and the README goes through a parser: Noctua's own for its commands and
files, and the other program's where the tests have that program. Nothing is run here; other tests run the examples
for containers, load balancers and Terraform."""

import ast
import functools
import json
import re
import shlex
import subprocess
import tempfile
from pathlib import Path

import manual
import noctua
import yaml
from test_reference import commands_and_options

TOOLS = noctua.BUILD / "tests" / "manual"


def complaints(*command, text=None):
    """What a checking program says if it fails. FILE among its arguments is a file with the text."""
    with tempfile.TemporaryDirectory() as folder:
        if text is not None:
            (Path(folder) / "FILE").write_text(text)
        done = subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
    return [] if done.returncode == 0 else [(done.stderr + done.stdout).strip() or f"exit status {done.returncode}"]


# --- commands

# Placeholders that the parser doesn't take as they stand.
VALUES = {"N": "8", "NUMBER": "4711", "INDEX": "7", "SECONDS": "30", "TIME": "30m"}
BEFORE_A_COMMAND = re.compile(r"if|then|else|do|while|until|sudo|[!{]|\w+=.*")
# Inline code is a command if it begins with one of these, or with variables.
PROGRAMS = re.compile(r"([A-Z_]+=\S+ )*(noctuactl|noctuad|make|apt|aws|bsondump|curl|docker|echo|export|helm|install"
                      r"|journalctl|kill|kubectl|mongo(sh|dump|restore)|podman|scp|ssh|systemctl|terraform"
                      r"|(tests|deploy|jepsen)/\S+) .*")
HERE_DOCUMENT = re.compile(r"^(.*) <<'?(\w+)'?\n((?s:.*?))^\2\n", re.M)


def simple_commands(script):
    """The words of each command, without redirections and the shell's keywords."""
    for line in script.replace("\\\n", " ").splitlines():
        lexer = shlex.shlex(line, posix=True, punctuation_chars=True)
        lexer.whitespace_split = True
        words = []
        for word in lexer:
            if word in (">", ">>", "<", ">&"):
                next(lexer)
            elif word and not word.strip("|&;()<"):
                yield words
                words = []
            elif words or not BEFORE_A_COMMAND.fullmatch(word):
                words.append(word)
        yield words


@functools.cache
def check_noctuactl(*arguments):
    arguments = [VALUES.get(word, word) for word in arguments]
    gates = re.findall(r"^- `(\w+)`", manual.section(manual.read("reference/cli.md"), "Gates"), re.M)
    skipped = [gate for option, gate in zip(arguments, arguments[1:]) if option == "--skip"]
    return complaints(TOOLS / "parse-line", *arguments) + [
        f"there is no gate '{gate}'" for gate in skipped if gate not in [*gates, "GATE"]]


def check_noctuad(*arguments):
    """With a configuration or backup that doesn't exist, the daemon ends right after parsing its arguments."""
    arguments = ["no-such-file" if word == "FILE" else word for word in arguments]
    said = complaints(noctua.NOCTUAD, *arguments, "--config", "no-such-file")
    return [text for text in said if "no-such-file" not in text]


def check_make(*arguments):
    makefile = (noctua.ROOT / "Makefile").read_text()
    targets = re.findall(r"^([a-z0-9-]+):", makefile, re.M)
    return [f"the Makefile has no '{word}'" for word in arguments
            if not (re.search(rf"\b{word.partition('=')[0]}\b", makefile) if "=" in word else word in targets)]


def check_command(words):
    # In `podman run ... noctua noctuactl ...`, the command follows the image's name.
    for place in range(1, len(words)):
        if words[place - 1] == "noctua" and words[place] in ("noctuactl", "noctuad"):
            return check_command(words[place:])
    checks = {"noctuactl": check_noctuactl, "noctuad": check_noctuad, "make": check_make}
    if len(words) > 1 and words[0] in checks and words[1] != "$@":
        return checks[words[0]](*words[1:])
    return [f"there is no {word}" for word in words
            if re.match(r"(deploy|tests|jepsen)/", word) and not list(noctua.ROOT.glob(word))]


def check_shell(script):
    faults = complaints("bash", "-n", "FILE", text=script)
    if faults:
        return faults
    for command, _, document in HERE_DOCUMENT.findall(script):
        if ".yaml" in command:
            faults += check_yaml(document.replace("$1", "1").replace("$2", "us-east-1"))
    commands = simple_commands(HERE_DOCUMENT.sub(r"\1\n", script))
    return faults + [fault for words in commands for fault in check_command(words)]


def check_output(text):
    """Output often ends a line with the command to type next."""
    return [fault for command in re.findall(r"\bnoctuactl [a-z].*", text) for fault in check_shell(command)]


def check_console(text):
    typed = re.compile(r"^\$ ((?:.*\\\n)*.*)", re.M)
    commands = typed.findall(text)
    return check_shell("\n".join(commands)) + check_output(typed.sub("", text)) if commands else ["no line with $"]


# --- YAML

CONFIG = """
cluster: prod
node: n1
region: us-east-1
peers: {n1: "127.0.0.11:7600", n2: "127.0.0.12:7600", n3: "127.0.0.13:7600"}
"""
SPEC = """
version: 1
regions: {us-east-1: {}, us-west-2: {}, eu-west-1: {role: witness}}
notify:
  team: {slack: file:slack}
services:
  shop:
    home: us-east-1
    checks:
      base: {url: "https://$region.example.com/health"}
    mongo: {uri: "mongodb://a,b,c/?replicaSet=rs0"}
    dns:
      zone: Z1234567890ABC
      records:
        base.example.com: {cname: {us-east-1: east.example.com, us-west-2: west.example.com}}
    capacity:
      app: {kubernetes: {cluster: eks/nocturnal, deployment: app}, standby: 1}
      workers: {kubernetes: {kubeconfig: file:kube, deployment: workers}, standby: 1}
      api: {ecs: {cluster: prod, service: api}, standby: 1}
      images: {autoscaling: {group: images}, standby: 1}
      web: {kubernetes: {cluster: eks/prod, deployment: web}, standby: 1}
    runbooks:
      base:
        every: 1h
        expect: 5m
        steps: [{run: backup.sh}, {restart: app}, {approve: "Go on?"}, {notify: progress}, {scale: app, to: 2}]
    policy: {}
    notify: {}
"""
SERVICE = "services shop"
# Where a fragment may belong, by the section of the reference that lists its keys.
PLACES = {
    "The spec": [""],
    "`regions: NAME:`": ["regions eu-west-1"],
    "`services: NAME:`": [SERVICE],
    "`checks: NAME:`": [f"{SERVICE} checks base"],
    "`mongo:`": [f"{SERVICE} mongo"],
    "`dns:`": [f"{SERVICE} dns"],
    "`dns: records: NAME:`": [f"{SERVICE} dns records base.example.com"],
    "`capacity: NAME:`": [f"{SERVICE} capacity {name}" for name in ("app", "api", "images")],
    "`capacity: NAME: kubernetes:`": [f"{SERVICE} capacity {name} kubernetes" for name in ("app", "workers")],
    "`runbooks: NAME:`": [f"{SERVICE} runbooks base"],
    "`steps:` of a runbook": [f"{SERVICE} runbooks base steps {step}" for step in range(5)],
    "`policy:`": [f"{SERVICE} policy"],
    "`notify:` of a service": [f"{SERVICE} notify"],
    "`notify: NAME:`": ["notify team"],
}
# The first keys of other programs' YAML, which is only parsed: Kubernetes, Argo CD, MongoDB, octoDNS and Patroni.
FOREIGN_KEYS = {"livenessProbe", "readinessProbe", "spec", "w", "tags", "processors", "postgresql"}


def child(node, key):
    if isinstance(node, yaml.SequenceNode):
        return node.value[int(key)]
    return next((value for name, value in node.value if name.value == key), None)


def merge(whole, fragment):
    """Works on YAML's nodes, so that each value keeps its spelling."""
    old = dict((name.value, value) for name, value in whole.value)
    for name, value in fragment.value:
        if isinstance(old.get(name.value), yaml.MappingNode) and isinstance(value, yaml.MappingNode):
            merge(old[name.value], value)
        else:
            whole.value = [pair for pair in whole.value if pair[1] is not old.get(name.value)] + [(name, value)]


def completed(base, place, fragment):
    whole = yaml.compose(base)
    merge(functools.reduce(child, place.split(), whole), fragment)
    return yaml.serialize(whole, width=1000)


@functools.cache
def keys_of(heading):
    listed = manual.section(manual.read("reference/configuration.md"), heading).partition("\n#")[0]
    return set(re.findall(r"^[-|] `(\w+)", listed, re.M))


@functools.cache
def check_yaml(text):
    """A fragment is right if it makes a valid file in one of the places that have its keys."""
    fragment = yaml.compose(text)
    keys = {name.value for name, _ in fragment.value}
    if keys == {"scrape_configs"}:
        return complaints("promtool", "check", "config", "FILE", text=text)
    if keys & FOREIGN_KEYS:
        return []
    if "version" in keys:
        return complaints(noctua.NOCTUACTL, "spec", "validate", "FILE", text=text)
    faults = []
    if keys <= keys_of("noctuad.yaml"):
        faults = complaints(TOOLS / "parse-config", "FILE", text=completed(CONFIG, "", fragment))
        if not faults:
            return []
    places = [place for heading, places in PLACES.items() if keys <= keys_of(heading) for place in places]
    for place in places or [f"{SERVICE} runbooks"]:  # whose keys are names
        found = complaints(noctua.NOCTUACTL, "spec", "validate", "FILE", text=completed(SPEC, place, fragment))
        if not found:
            return []
        faults += found
    return faults


# --- other languages


def check_json(text):
    json.loads(text)
    return []


def check_python(text):
    ast.parse(text)
    return []


def check_nginx(text):
    temporary = "".join(f"{kind}_temp_path .;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    whole = f"pid pid; events {{}} http {{ access_log off; {temporary} server {{ listen unix:socket; {text} }} }}"
    return complaints("nginx", "-t", "-p", ".", "-e", "stderr", "-c", "FILE", text=whole)


def check_haproxy(text):
    whole = f"defaults\n mode http\nfrontend f\n bind 127.0.0.1:1\n{text}"
    return complaints("haproxy", "-c", "-f", "FILE", text=whole)


def lines_match(pattern):
    """For small languages whose own parser the tests don't have."""
    return lambda text: [f"can't read '{line}'" for line in text.splitlines()
                         if line.strip() and not re.fullmatch(pattern, line.strip())]


CHECKS = {
    "sh": check_shell,
    "console": check_console,
    "text": check_output,
    "yaml": check_yaml,
    "json": check_json,
    "python": check_python,
    "js": lambda text: complaints("node", "--check", "FILE", text=text),
    "nginx": check_nginx,
    "haproxy": check_haproxy,
    "hcl": lines_match(r"\w+ \{|\}|\w+ = \[\w+(, \w+)*\]"),
    "ini": lines_match(r"#.*|\[\w+\]|\w+=.*"),
    "dockerfile": lines_match(r"(FROM|COPY|RUN|USER|ENV) \S.*"),
    "mermaid": lines_match(r"stateDiagram-v2|(\w+|\[\*\]) --> (\w+|\[\*\])(: .+)?"),
}


def check_block(kind, code):
    if kind not in CHECKS:
        return [f"a code block needs one of the kinds {', '.join(CHECKS)}, not '{kind}'"]
    try:
        return CHECKS[kind](code)
    except (ValueError, SyntaxError, yaml.YAMLError) as error:
        return [str(error)]


@functools.cache
def names_of_commands():
    return {f"noctuactl {command}" for command in commands_and_options()}


def inline_examples(text):
    """(kind, code) of the inline code that is a command or YAML. A command's bare name is neither."""
    for span in manual.spans(text):
        if PROGRAMS.fullmatch(span) and span not in names_of_commands():
            yield "sh", re.sub(r"\[([A-Z]+)\]", r"\1", span)
        elif re.fullmatch(r"[a-z_]+: .*[^:]", span):
            yield "yaml", re.sub(r"\bN\b", VALUES["N"], span)


def faults_in(text):
    indented = [("", code) for code in re.findall(r"\n\n {4,}(\S.*)", manual.BLOCK.sub("", text))]
    return [(code, fault) for kind, code in [*manual.blocks(text), *indented, *inline_examples(text)]
            for fault in check_block(kind, code)]


def test_every_example_is_right():
    texts = {str(page.relative_to(noctua.ROOT)): page.read_text() for page in manual.PAGES}
    faults = [f"{name}: {code[:200]}\n    {fault}" for name, text in texts.items() for code, fault in faults_in(text)]
    assert not faults, "\n".join(faults)
    for name, text in texts.items():
        assert text.count("```") == 2 * len(manual.blocks(text)), f"{name} has a block that wasn't read"
    assert sum(len(manual.blocks(text)) for text in texts.values()) > 50
    assert sum(len(list(inline_examples(text))) for text in texts.values()) > 150


def test_the_help_of_every_command_has_a_valid_example():
    for command in commands_and_options():
        said = subprocess.run([noctua.NOCTUACTL, "help", *command.split()], capture_output=True, text=True, check=True)
        examples = re.findall(rf"^  (noctuactl {command}\b.*)", said.stdout, re.M)
        assert examples and not [fault for example in examples for fault in check_shell(example)], command
        assert max(map(len, said.stdout.splitlines())) <= 80, command


def block(kind, code):
    return f"```{kind}\n{code}\n```"


MISTAKES = [
    ("`noctuactl veto shop --for 30m`", "needs --reason"),
    ("`noctuactl veto shop --for 30 --reason x`", "a time with its unit"),
    ("`noctuactl failover shop --skip lag --reason x`", "no gate 'lag'"),
    ("`noctuactl nodes replace n1`", "needs OLD NEW"),
    ("`noctuad start`", "no command 'start'"),
    ("`make tests`", "no 'tests'"),
    ("`make demo KEPT=1`", "no 'KEPT=1'"),
    ("`tests/bench/walk log`", "no tests/bench/walk"),
    ("`mode: automatic`", "automatic"),
    ("`raft: {election: 3}`", "election"),
    (block("sh", "until noctuactl ready; do sleep 1; done"), "needs SERVICE"),
    (block("sh", "podman run noctua noctuad --conf1g x > log"), "conf1g"),
    (block("sh", "if true; then"), "syntax error"),
    (block("sh", "cat > a.yaml <<END\npolicy: {confirm: soon}\nEND"), "soon"),
    (block("console", "$ noctuactl status \\\n  --to x\nAll is well."), "takes no --to"),
    (block("text", "To stop it: noctuactl vetoe shop"), "vetoe"),
    (block("yaml", "  checks:\n    api: {url: 'tcp://$region.a.b:1', intervall: 2s}"), "intervall"),
    (block("yaml", "polcy: {confirm: 30s}"), "'confirm'"),
    (block("yaml", "a: ["), "expected"),
    (block("yaml", "scrape_configs: [{job: noctua}]"), "job"),
    (block("json", '{"a": 1,}'), "Expecting"),
    (block("js", "rs.add({"), "SyntaxError"),
    (block("nginx", "location / { proxy_pas x; }"), "proxy_pas"),
    (block("haproxy", "backend a\n  optoin httpchk"), "optoin"),
    (block("ini", "[Service\nA=b"), "can't read"),
    (block("", "noctuactl status"), "needs one of the kinds"),
    ("Type:\n\n    noctuactl status\n", "needs one of the kinds"),
]


def test_planted_mistakes_are_found():
    for page, words in MISTAKES:
        assert any(words in fault for _, fault in faults_in(page)), page
