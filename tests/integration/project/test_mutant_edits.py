"""The edits of the simulator's mutants (tests/sim/bugs/edits.py) change what they name, and nothing else."""

import runpy
import types

import noctua
import pytest

edits = types.SimpleNamespace(**runpy.run_path(str(noctua.ROOT / "tests/sim/bugs/edits.py")))

SOURCE = """#define TRIES 3

static bool is_due(const struct job *job);

static void other(struct job *job) {
    note(job);
    job->count = 1;
}

static bool is_due(const struct job *job) {
    note(job, /* a comment (with a bracket */
         ");");
    job->count = 2;
    if (job->is_open &&
        has_time(job)) {
        return note(job);
    }
    if (job->is_open_late) {
        return job->count == 2;
    }
    return false;
}
"""


def edited(tree, edit, files=("a/job.c",)):
    for name in files:
        path = tree / "coordinator" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(SOURCE)
    return {str(path.relative_to(tree)): text for path, text in edits.make_edits(edit, tree)[1].items()}


@pytest.mark.parametrize("edit, old, new", [
    (edits.defines("TRIES", "30"), "TRIES 3", "TRIES 30"),
    (edits.returns("other", "0"), "note(job);\n    job->count = 1;", "return 0;"),
    (edits.drop_call("is_due", "note"), 'note(job, /* a comment (with a bracket */\n         ");");', ";"),
    (edits.assigns("is_due", "job->count", "0"), "job->count = 2;", "job->count = 0;"),
    (edits.assigns("other", "job->count", None), "job->count = 1;", ";"),
    (edits.condition("is_due", "is_open", "false"), "job->is_open &&\n        has_time(job)", "false"),
    (edits.replace("is_due", "&& has_time( job )", ""), "&&\n        has_time(job)", ""),
], ids=["defines", "returns", "drop_call", "assigns", "drops_assignment", "condition", "replace"])
def test_an_edit_changes_one_place(tmp_path, edit, old, new):
    assert SOURCE.count(old) == 1
    assert edited(tmp_path, edit) == {"coordinator/a/job.c": SOURCE.replace(old, new)}


@pytest.mark.parametrize("edit, why", [
    (edits.returns("due", "true"), "nothing defines due"),
    (edits.drop_call("is_due", "has_time"), "in 0 places"),
    (edits.condition("is_due", "job", "false"), "in 2 places"),
    (edits.defines("TRIES", "3"), "changes nothing"),
], ids=["unknown", "nowhere", "ambiguous", "idle"])
def test_an_edit_without_exactly_one_place_is_stale(tmp_path, edit, why):
    with pytest.raises(edits.Stale, match=why):
        edited(tmp_path, edit)


def test_a_name_that_two_files_define_needs_a_part_of_the_path(tmp_path):
    files = ("one/job.c", "two/job.c")
    with pytest.raises(edits.Stale, match="in 2 places"):
        edited(tmp_path, edits.returns("is_due", "true"), files)
    assert list(edited(tmp_path, edits.returns("two/:is_due", "true"), files)) == ["coordinator/two/job.c"]
