"""A release has a changelog, and stored examples of its rules and of its database format."""

import re
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

from tests.stored.releases import RELEASES

from ringscope import __version__
from ringscope.server.storage.schema import MIGRATIONS
from ringscope.simulation.scenario.rules import NEWEST_RULES

CHANGELOG = Path(__file__).parents[2] / "CHANGELOG.md"
SECTIONS = re.findall(r"(?m)^## (.+)$", CHANGELOG.read_text("utf-8"))


def test_the_changelog_begins_with_this_version_or_with_the_changes_since_it():
    assert __version__ == (SECTIONS[1] if SECTIONS[0] == "Unreleased" else SECTIONS[0])


def test_only_unreleased_rules_and_database_formats_may_lack_stored_examples(tmp_path):
    last = RELEASES[-1]
    file = shutil.copy(last.folder / "instance/ringscope.sqlite", tmp_path)
    with closing(sqlite3.connect(file)) as database:
        [stored_format] = database.execute("PRAGMA user_version").fetchone()
    has_examples = (last.rules, stored_format) == (NEWEST_RULES, max(MIGRATIONS))
    assert has_examples or SECTIONS[0] == "Unreleased", "run `python -m tests.stored.record`"
