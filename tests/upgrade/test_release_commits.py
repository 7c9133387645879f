"""A copy of the repository may have no tags, so the upgrade page finds a release by its commit.

The page lists the commits of old releases. Each later release has a commit with the subject
"Release VERSION", which the page's command finds. So a new release needs no change to the page.
"""

import re
import shlex
import subprocess
from pathlib import Path

import pytest
from tests.stored.releases import RELEASES

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs/how-to/upgrade.md").read_text("utf-8")
LISTED = re.findall(r"(\d+\.\d+)\.0 \(`[0-9a-f]{7,}`\)", PAGE)
UNLISTED = [release for release in RELEASES if release.name not in LISTED]


@pytest.mark.slow
@pytest.mark.parametrize("release", UNLISTED, ids=lambda release: release.name)
def test_the_command_of_the_upgrade_page_finds_the_commit_of_a_release(release):
    [command] = re.findall(r"(?m)^git log .+$", PAGE)
    command = re.sub(r"\d+\.\d+\.0", f"{release.name}.0", command)
    [found] = subprocess.check_output(shlex.split(command), cwd=ROOT, text=True).split()
    assert found[:7] == release.commit[:7]
