"""The story of test_promise.py can fail."""

import pytest
from story import Story
from test_promise import THIS, text_of

# Each of these faults has once broken users' scripts.
BROKEN = """#!/bin/sh
case "$*" in
*" plan nocturnal -o json") echo "A plan in words" && exit 0 ;;
*" switchover nocturnal --to us-west-2 --yes --dry-run"*) exit 3 ;;
*" unveto nocturnal") if [ -t 0 ]; then read -r answer; fi ;;
esac
exec "{}" "$@"
"""


@pytest.mark.slow
def test_the_story_finds_what_a_version_has_broken(own_network, tmp_path):
    noctuactl = tmp_path / "noctuactl"
    noctuactl.write_text(BROKEN.format(THIS.noctuactl))
    noctuactl.chmod(0o755)
    story = Story(THIS, THIS._replace(noctuactl=noctuactl), tmp_path, is_corrected=lambda loss: True)
    assert set(map(text_of, story.play(["calm"]))) >= {
        "calm: noctuactl plan nocturnal: prints JSON",
        "calm: noctuactl switchover nocturnal --to {standby} --yes --dry-run: exits with 0",
        "calm: noctuactl unveto nocturnal: asks nothing on a terminal",
    }
