"""What a student has to mend: the distinct causes in all lost checks, and what each one cost."""

from collections.abc import Iterable, Iterator, Sequence

import msgspec
from msgspec.structs import replace

from ringscope.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.course.official_mp2 import STORE_TESTS
from ringscope.course.report import Cause, Check
from ringscope.grader.causes import defects
from ringscope.phrasing import join_words, pluralize

#: By the first word of a check's id: its scenario.
_SCENARIOS: dict[str, str] = {test: test for test in STORE_TESTS}
_SCENARIOS |= {short: test for test, short in MEMBERSHIP_TESTS.items()}
#: Each check builds on those before it; checks that are not here keep their order, after these.
_ORDER = (
    "single.join", "multi.join", "single.completeness", "single.accuracy", "multi.completeness",
    "multi.accuracy", "drop.join", "drop.completeness", "create.1", "delete.1", "read.1",
    "update.1", "delete.2", "read.2", "update.2", "read.3.1", "update.3.1", "read.3.2",
    "update.3.2", "read.4", "update.4", "read.5", "update.5",
)  # fmt: skip
_OTHER_RUN = "With its own seed and memory, the graded run may have crashed at another line."


class ToMend(msgspec.Struct, frozen=True):
    """A cause with the reasons that it has in any check, and the finding of the first.

    scenario: that of the log which the finding cites; empty if it is not one of the course's.
    checks, points: the ids of the checks that it is a cause in, and the points that they lost.
    shared: those of the points that have another cause too, and need both mended.
    """

    cause: Cause
    scenario: str
    checks: Sequence[str]
    points: int
    shared: int

    @property
    def cost(self) -> str:
        """The points and where they were lost, in words."""
        where = f"{pluralize(self.points, 'point')} in {join_words(self.checks, 6)}"
        if not self.shared:
            return where
        some = "all" if self.shared == self.points else self.shared
        return f"{where}; {some} of them have another cause too"

    def lines(self) -> Iterator[str]:
        """Yield what follows its title and cost, as lines of text."""
        yield self.cause.finding
        if line := self.cause.line:
            log = f"{self.scenario}, " if self.scenario else ""
            yield f"{log}line {line.line}: {line.text.strip()}"
        if len(self.cause.reasons) == 1:
            yield f"Cause: {self.cause.reasons[0]}."
        elif self.cause.reasons:
            yield "The cause is uncertain. The log fits each of these:"
            yield from (f"- {reason}" for reason in self.cause.reasons)


def what_to_mend(checks: Iterable[Check]) -> list[ToMend]:
    """Return the distinct causes in the checks of one rubric, in the order of mending."""
    found: dict[str, ToMend] = {}
    for check in in_mending_order(checks):
        if (lost := check.max - check.points) <= 0:
            continue
        causes = _causes(check)
        shared = lost if len({_defect(cause) for cause in causes}) > 1 else 0
        scenario = scenario_of_check(check)
        for cause in causes:
            one = found.get(_defect(cause)) or ToMend(cause, scenario, (), 0, 0)
            reasons = tuple(dict.fromkeys([*one.cause.reasons, *cause.reasons]))
            one = replace(one, cause=replace(one.cause, reasons=reasons))
            if check.id not in one.checks:
                ids = (*one.checks, check.id)
                one = replace(one, checks=ids, points=one.points + lost, shared=one.shared + shared)
            found[_defect(cause)] = one
    return sorted(found.values(), key=lambda one: one.cause.kind not in ("crash", "stop"))


def _defect(cause: Cause) -> str:
    """Causes in the grade books of releases up to 0.10 have no id, and are still listed once."""
    return cause.id or cause.title


def in_mending_order(checks: Iterable[Check]) -> list[Check]:
    """Return checks so that none depends on a later one, as removals depend on joins."""
    places = {name: place for place, name in enumerate(_ORDER)}
    return sorted(checks, key=lambda check: places.get(check.id, len(places)))


def scenario_of_check(check: Check) -> str:
    """Return the course's scenario that a check is about; "" for any other."""
    return _SCENARIOS.get(check.id.removeprefix("strict.").split(".")[0], "")


def _causes(check: Check) -> Sequence[Cause]:
    why = check.explanation
    if why is None:
        return [defects.UNEXPLAINED.cause(check.reason)]
    return why.defects or [defects.NO_CAUSE.cause(" ".join([check.reason, *why.causes]))]


def with_crash(check: Check, ended: str, site: str) -> Check:
    """Return a check of a run that crashed, with the crash as a cause if it can have cost points.

    One in a destructor has not.  site: sentences on the line at which it crashes; may be empty.
    """
    why = check.explanation
    known = next(filter(_may_be_crash, why.defects), None) if why else None
    if why is None or known is None or (known.kind == "crash" and not site):
        return check
    text = f"The program crashed ({ended}); no line of yours was found at which it does."
    if site:
        text = f"{site} {_OTHER_RUN}"
    crash = defects.CRASHES.cause(
        text, line=known.line if known.kind == "stop" else None, kind="crash"
    )
    causes = [crash, *(one for one in why.defects if not _may_be_crash(one))]
    why = replace(why, causes=(text, *why.causes), specific=True, defects=causes)
    return replace(check, explanation=why)


def _may_be_crash(cause: Cause) -> bool:
    return cause.kind in ("crash", "stop", "unseen-stop")
