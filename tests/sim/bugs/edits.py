"""The edits of which a mutant consists.

An edit names a *definition*: a function, a table or a macro of the product, or a row of the rule. It finds the
definition in whichever file that is, and compares C code token by token, so that white space and comments don't
matter. If several files define the name, write a part of the file's path in front, as in "core/rule:is_deprived".

Use the first of these edits that makes the bug, because it survives the most changes of the code:

    without(row, ...)                       these rows of the rule never apply
    in_row(row, pattern, new)               a part of the row's columns is replaced
    defines(macro, value)                   the macro has this value
    returns(function, value)                the function does nothing but return this value
    drop_call(function, callee)             the function's statement `callee(...);` is dropped
    assigns(function, variable, value)      the function assigns this value instead; None drops the assignment
    condition(function, part, value)        the `if` whose condition contains `part` tests this value instead
    replace(definition, old, new)           the code `old` becomes `new`
    in_file(path, old, new)                 the same for exact text, outside any definition

Each function returns a list, so that `+` joins edits. An edit that fits no place, or several, makes its mutant stale.
"""

import functools
import re
from pathlib import Path

FOLDERS = ("coordinator", "hold")
ROWS = "coordinator/core/rule/rows.def"

COMMENT = r"/\*(?:[^*]|\*(?!/))*\*/"
TOKEN = re.compile(rf"""{COMMENT}|("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|\w+|"""
                   r"->|\+\+|--|&&|\|\||(?:<<|>>|[-+*/%&|^<>=!])=|<<|>>|[^\s\\])")


class Stale(Exception):
    """A mutant that doesn't apply to today's sources, or doesn't compile."""


@functools.cache
def read_product(tree):
    paths = (path for folder in FOLDERS for path in sorted((tree / folder).rglob("*")))
    return {path: path.read_text() for path in paths if path.suffix in (".c", ".h", ".def")}


def words_of(code):
    return [token for token in TOKEN.findall(code) if token]


class Definition:
    """The tokens of one definition. Methods take and return indexes of tokens; a span is a first and a last index."""

    def __init__(self, path, text, start, end):
        self.path = path
        self.tokens = [token for token in TOKEN.finditer(text, start, end) if token[1]]
        self.words = [token[1] for token in self.tokens]

    def spans_of(self, code):
        wanted = words_of(code)
        return [(at, at + len(wanted) - 1) for at in range(len(self.words))
                if self.words[at:at + len(wanted)] == wanted]

    def closing(self, at):
        """The bracket that closes the one at `at`."""
        depth = 0
        for index in range(at, len(self.words)):
            depth += (self.words[index] in ("(", "[", "{")) - (self.words[index] in (")", "]", "}"))
            if depth == 0:
                return index
        raise Stale(f"a bracket in {self.path.name} isn't closed")

    def begins_statement(self, at):
        return self.words[at - 1] in (";", "{", "}", ":")

    def end_of_statement(self, at):
        return self.words.index(";", at)


class Sources:
    """The files of a tree, with the edits that have been made so far. Nothing is written."""

    def __init__(self, tree):
        self.tree = Path(tree)
        self.before, self.after = {}, {}  # by path: the texts of the edited files

    def read(self, path):
        if not path.is_file():
            raise Stale(f"there is no {path.relative_to(self.tree)}")
        return self.after[path] if path in self.after else path.read_text()

    def write(self, path, text):
        if text == self.read(path):
            raise Stale(f"an edit of {path.name} changes nothing")
        self.before.setdefault(path, path.read_text())
        self.after[path] = text

    def definitions(self, name):
        """Relies on the project's format, in which a definition begins and ends in the first column."""
        part, _, name = name.rpartition(":")
        macro = rf"^#define {name}\b(?:.*\\\n)*.*"
        types, parameters, sizes = r"^(?:\w[^\n(=;]*[ *])?", r"\([^;{}]*\)", r"(?:\[[^=\n]*\])*"
        body = r"\s+\{(?s:.*?)^\}"
        pattern = re.compile(rf"{macro}|{types}{name}(?:{parameters}|{sizes}\s+=){body}", re.M)
        for path, text in (read_product(self.tree) | self.after).items():
            if name in text and part in str(path.relative_to(self.tree)):
                yield from (Definition(path, text, *found.span()) for found in pattern.finditer(text))


def change(name, what, find_spans, new, times=1):
    """The edit that puts `new` in place of the spans that `find_spans` finds in the definition `name`."""
    def apply(sources):
        definitions = list(sources.definitions(name))
        if not definitions:
            raise Stale(f"nothing defines {name}")
        places = [(definition, span) for definition in definitions for span in find_spans(definition)]
        if len(places) != times:
            raise Stale(f"{name} has {what} in {len(places)} places, not in {times}")
        for definition, (first, last) in reversed(places):
            text = sources.read(definition.path)
            start, end = definition.tokens[first].start(), definition.tokens[last].end()
            sources.write(definition.path, text[:start] + new + text[end:])
    return [apply]


def defines(macro, value):
    def find_value(code):
        return [(3, len(code.words) - 1)]  # after "#", "define" and the name
    return change(macro, "a definition", find_value, value)


def returns(function, value):
    def find_body(code):
        return [(code.words.index("{"), len(code.words) - 1)]
    return change(function, "a body", find_body, f"{{\n    return {value};\n}}")


def drop_call(function, callee):
    def find_calls(code):
        return [(first, code.closing(bracket) + 1) for first, bracket in code.spans_of(callee + "(")
                if code.begins_statement(first) and code.words[code.closing(bracket) + 1] == ";"]
    return change(function, f"a call of {callee}", find_calls, ";")


def assigns(function, variable, value, times=1):
    def find_assignments(code):
        return [(first, code.end_of_statement(sign)) for first, sign in code.spans_of(variable + " =")
                if code.words[first - 1] not in (".", "->")]
    return change(function, f"an assignment to {variable}", find_assignments,
                  ";" if value is None else f"{variable} = {value};", times)


def condition(function, part, value):
    def find_conditions(code):
        conditions = [(bracket + 1, code.closing(bracket) - 1) for _, bracket in code.spans_of("if (")]
        parts = code.spans_of(part)
        return [(first, last) for first, last in conditions if any(first <= at <= last for at, _ in parts)]
    return change(function, f"a condition with `{part}`", find_conditions, value)


def replace(definition, old, new, times=1):
    return change(definition, f"`{old}`", lambda code: code.spans_of(old), new, times)


def in_file(name, old, new):
    def apply(sources):
        text = sources.read(sources.tree / name)
        if old not in text:
            raise Stale(f"{name} has no {old!r} any more")
        sources.write(sources.tree / name, text.replace(old, new))
    return [apply]


def in_row(name, old, new):
    """Replaces the first match of the pattern `old` in a row of the rule, between the row's name and its sentence."""
    def apply(sources):
        text = sources.read(sources.tree / ROWS)
        row = re.search(rf'^[A-Z]+\((?:\d+, )?{name}, ([^"]*)', text, re.M)
        if row is None:
            raise Stale(f"the rule has no row {name}")
        columns = re.sub(old, new, row[1], count=1)
        sources.write(sources.tree / ROWS, text[:row.start(1)] + columns + text[row.end(1):])
    return [apply]


def without(*names):
    """Empties the column `serving` of these rows of the rule, so that they never apply."""
    return [edit for name in names for edit in in_row(name, "[^,]+", "0")]


def make_edits(edits, tree):
    """The texts of the tree's edited files, before and after."""
    sources = Sources(tree)
    for apply in edits:
        apply(sources)
    return sources.before, sources.after
