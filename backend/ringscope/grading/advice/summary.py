"""Summarise what a student has to fix: each distinct defect, and the points that it cost."""

from collections.abc import Iterable, Iterator, Sequence

import msgspec
from msgspec.structs import replace

from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.checking.course.official_mp2 import STORE_TESTS
from ringscope.checking.course.report import Cause, Check, LostPoints
from ringscope.grading.advice import defects
from ringscope.support.phrasing import join_words, pluralize

#: Maps the first word of a check's id to the name of its scenario.
_SCENARIOS: dict[str, str] = {test: test for test in STORE_TESTS}
_SCENARIOS |= {short: test for test, short in MEMBERSHIP_TESTS.items()}
#: The order in which to fix checks, since each depends on earlier ones. Unlisted checks come last.
_ORDER = (
    "single.join", "multi.join", "single.completeness", "single.accuracy", "multi.completeness",
    "multi.accuracy", "drop.join", "drop.completeness", "create.1", "delete.1", "read.1",
    "update.1", "delete.2", "read.2", "update.2", "read.3.1", "update.3.1", "read.3.2",
    "update.3.2", "read.4", "update.4", "read.5", "update.5",
)  # fmt: skip
_OTHER_RUN = (
    "The graded run may have crashed at a different line than this run, because its seed and its "
    "memory contents may have been different."
)


class ToMend(msgspec.Struct, frozen=True):
    """One defect that a student has to fix, merged over all checks that it affects.

    Attributes:
        cause: The diagnosis from the first affected check, with the reasons from all of them.
        scenario: The course scenario of that check, or "" if it has none.
        checks: The ids of the affected checks.
        points: The total points that these checks lost.
        shared: How many of these points are regained only if another defect is fixed too.
    """

    cause: Cause
    scenario: str
    checks: Sequence[str]
    points: int
    shared: int

    @property
    def cost(self) -> str:
        """The lost points and the affected checks as text, such as "10 points in single.join"."""
        where = f"{pluralize(self.points, 'point')} in {join_words(self.checks, 6)}"
        if not self.shared:
            return where
        how_many = "all" if self.shared == self.points else self.shared
        return f"{where}; {how_many} of these points are also lost for another reason"

    def lines(self) -> Iterator[str]:
        """Yield the details as lines of text: the finding, a log line and the possible reasons."""
        yield self.cause.finding
        if line := self.cause.line:
            log = f"dbg.log of {self.scenario}" if self.scenario else "dbg.log"
            yield f"{log}, line {line.line}: {line.text.strip()}"
        if len(self.cause.reasons) == 1:
            yield f"Cause: {self.cause.reasons[0]}."
        elif self.cause.reasons:
            yield "The cause is uncertain. Possible causes include:"
            yield from (f"- {reason}" for reason in self.cause.reasons)


def list_defects_to_fix(checks: Iterable[Check]) -> list[ToMend]:
    """Return the distinct defects that cost points in `checks`, in the order to fix them.

    Crashes and early stops come first. All checks must belong to the same rubric.
    """
    found: dict[str, ToMend] = {}
    for check in in_fixing_order(checks):
        if (lost := check.max - check.points) <= 0:
            continue
        causes = _causes(check)
        shared = lost if len({_defect_key(cause) for cause in causes}) > 1 else 0
        scenario = scenario_of_check(check)
        for cause in causes:
            item = found.get(_defect_key(cause)) or ToMend(cause, scenario, (), 0, 0)
            reasons = tuple(dict.fromkeys([*item.cause.reasons, *cause.reasons]))
            item = replace(item, cause=replace(item.cause, reasons=reasons))
            if check.id not in item.checks:
                ids = (*item.checks, check.id)
                item = replace(
                    item, checks=ids, points=item.points + lost, shared=item.shared + shared
                )
            found[_defect_key(cause)] = item
    return sorted(found.values(), key=lambda item: item.cause.kind not in ("crash", "stop"))


def _defect_key(cause: Cause) -> str:
    """Return a key that identifies the cause's defect: its id, or else its title.

    Causes in grade books of releases up to 0.10 have no id.
    """
    return cause.id or cause.title


def in_fixing_order(checks: Iterable[Check]) -> list[Check]:
    """Sort checks so that each follows those that it depends on, such as removals after joins."""
    indexes = {name: index for index, name in enumerate(_ORDER)}
    return sorted(checks, key=lambda check: indexes.get(check.id, len(indexes)))


def scenario_of_check(check: Check) -> str:
    """Return the name of the course scenario that `check` belongs to, or "" if there is none."""
    return _SCENARIOS.get(check.id.removeprefix("strict.").split(".")[0], "")


def _causes(check: Check) -> Sequence[Cause]:
    explanation = check.explanation
    if explanation is None:
        return [defects.UNEXPLAINED.cause(check.reason)]
    return explanation.defects or [
        defects.NO_CAUSE.cause(" ".join([check.reason, *explanation.causes]))
    ]


def with_unknown_cause(check: Check, rule: str) -> Check:
    """Explain a failed check whose causes were not searched for, or must not be shown.

    Scripts read the explanation of every failed check. `rule` is used if the check has none yet.
    """
    if check.passed is not False:
        return check
    known = check.explanation or LostPoints(rule, "a check that passes", check.reason)
    return replace(
        check, explanation=replace(known, defects=[defects.UNEXPLAINED.cause(check.reason)])
    )


def with_crash(check: Check, ended: str, site: str) -> Check:
    """Return `check` with the program's crash as the first cause of its lost points.

    The check is unchanged if its log gives no sign of an early stop. For example, a crash in a
    destructor after the run costs no points.

    Args:
        ended: How the program ended, as text.
        site: Sentences about the line at which the program crashes, or "" if that is unknown.
    """
    explanation = check.explanation
    if explanation is None:
        return check
    known = next((cause for cause in explanation.defects if _may_be_crash(cause)), None)
    if known is None or (known.kind == "crash" and not site):
        return check
    text = (
        f"The program crashed ({ended}), but Ringscope could not find the line in your code where "
        "it crashed."
    )
    if site:
        text = f"{site} {_OTHER_RUN}"
    crash = defects.CRASHES.cause(
        text, line=known.line if known.kind == "stop" else None, kind="crash"
    )
    causes = [crash, *(cause for cause in explanation.defects if not _may_be_crash(cause))]
    explanation = replace(
        explanation, causes=(text, *explanation.causes), specific=True, defects=causes
    )
    return replace(check, explanation=explanation)


def _may_be_crash(cause: Cause) -> bool:
    return cause.kind in ("crash", "stop", "unseen-stop")
