"""Sentences that the advice on a crash shares between live runs and the memory checker."""

import re

from msgspec.structs import replace

from ringscope.checking.course.report import Cause

HOW_TO_ERASE = (
    "Continue with the iterator that `erase` returns, as in `it = items.erase(it);`, and use "
    "`++it` only if nothing was erased. Or collect the elements first, and erase them after the "
    "loop."
)
_LATER = " Later the program crashes."
_ELSEWHERE = " The program also crashes "
_NOTE = re.compile(f"{re.escape(_LATER)}|{_ELSEWHERE}")


def with_crash_note(cause: Cause, crash: str, where: str = "") -> Cause:
    """Return `cause` with the sentences `crash` as a note, unless it has such a note already.

    `where` names the run that crashes if it is another one, as in "in the scenario read".
    """
    if _NOTE.search(cause.finding):
        return cause
    opening = f"{_ELSEWHERE}{where}." if where else _LATER
    return replace(cause, finding=f"{cause.finding}{opening} {crash}")


def split_crash_note(cause: Cause) -> tuple[Cause, str]:
    """Return `cause` without its note about a crash, and that note or ""."""
    if (note := _NOTE.search(cause.finding)) is None:
        return cause, ""
    return replace(cause, finding=cause.finding[: note.start()]), cause.finding[note.start() :]


def find_crash_text(cause: Cause) -> str:
    """Return the sentences about the crash that `cause` is, or that follows it. Else return ""."""
    if cause.kind == "crash":
        return cause.finding
    return cause.finding.partition(_LATER)[2].lstrip()
