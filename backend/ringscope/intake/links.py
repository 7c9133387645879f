"""Decide which links in an archive staff must know about, if their targets are not in it.

Most such links belong to tools, such as `venv/bin/python`, and are skipped. But if a link stands
for the student's work, skipping it would give a low grade without a reason.
"""

import re
from collections.abc import Collection
from posixpath import basename, dirname

from ringscope.intake.archives import ARCHIVE_ENDING

LINK_PROBLEM = "it is a link to something outside the archive; replace the link with its target"
_LOG_NAMES = r"create|delete|read|update|\w+failure"
_GRADED_NAME = re.compile(rf"(?i)mp[12]node\.(cpp|h)|mp[12][^.]*|makefile|({_LOG_NAMES})\.log")
_WORK_ENDINGS = (".cpp", ".py", ".log")


def list_links_to_work(links: Collection[str], files: Collection[str]) -> list[str]:
    """Return the `links` that may stand for submitted work. `files` are the archive's real files.

    These are the links with a name that the grader looks for, and those with no real work beside
    them.
    """
    folders_with_work = {dirname(path) for path in files if _is_work(path)} if links else set()
    return [
        path
        for path in links
        if not folders_with_work
        or _GRADED_NAME.fullmatch(basename(path))
        or ARCHIVE_ENDING.search(path)
        or (_is_work(path) and dirname(path) not in folders_with_work)
    ]


def _is_work(path: str) -> bool:
    return path.endswith(_WORK_ENDINGS) or ARCHIVE_ENDING.search(path) is not None
