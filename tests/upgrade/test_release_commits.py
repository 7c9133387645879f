"""A copy of the repository may have no tags, so instructions name a release by its commit."""

import re
from pathlib import Path

from tests.stored.releases import RELEASES

ROOT = Path(__file__).parents[2]


def test_the_upgrade_page_gives_a_commit_for_each_release() -> None:
    page = (ROOT / "docs/how-to/upgrade.md").read_text("utf-8")
    listed = re.findall(r"(?m)^\| (\d+\.\d+)\.\d+ \| `[0-9a-f]{7,}` \|$", page)
    assert set(listed) >= {release.name for release in RELEASES}


def test_no_page_names_the_tag_of_a_release() -> None:
    pages = [*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md")]
    tag = re.compile(r"(git\+\S+@|git (checkout|switch|clone|worktree)\b[^`\n]* )v\d")
    assert [page.name for page in pages if tag.search(page.read_text("utf-8"))] == []
