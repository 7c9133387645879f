"""Read the custom tests that course staff define in a TOML file.

Each `[[test]]` in the file names a scenario and the points that it is worth.
"""

import re
import tomllib
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Annotated, Any, Literal

import msgspec
from msgspec.structs import replace

from ringscope.analysis.lessons.toml_spelling import read_toml, split_lines
from ringscope.checking.course.official import Assignment, course_test
from ringscope.checking.course.report import Check, LostPoints, Section
from ringscope.checking.properties import NODE_LIVENESS, PROPERTIES
from ringscope.grading.advice.summary import with_unknown_cause
from ringscope.grading.submissions.assignment import Language
from ringscope.grading.submissions.programs.node_report import Demands, NodeReport, operation_ticks
from ringscope.simulation.scenario import (
    COURSE_SCENARIOS,
    MAX_FILE,
    Scenario,
    ScenarioError,
    parse_scenario,
)
from ringscope.simulation.scenario.framework_limits import check_unless_saved
from ringscope.simulation.scenario.settings import ScenarioSettings
from ringscope.support.intake.decoding import NotedText, read_file
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.unwrapping import unwrap
from ringscope.support.intake.values import UnreadableError, read_choice, shown, suggest
from ringscope.support.phrasing import join_words, verb

#: The prefix of the id of a hidden check, for which students see only the points.
HIDDEN = "hidden."
#: The properties that are checked if a test lists none.
_DEFAULT_PROPERTIES: Mapping[Assignment, tuple[str, ...]] = {
    "mp1": ("completeness", "accuracy", "agreement"),
    "mp2": ("consistency",),
}
#: The properties that the fields `tolerates` and `recovers_within` affect.
_OF_RECOVERY = "progress", "convergence", "durability"
#: The built-in store runs each test with these seeds. If a test does not list the operations that
#: must succeed, we require those that succeed in all of these runs.
_SEEDS = range(1, 6)
_FLAG = "true or false"
#: A description of the valid values of each field, for error messages.
_VALUES = {
    "test": "tables that begin with [[test]]", "official": _FLAG, "hidden": _FLAG, "nodes": _FLAG,
    "conf": 'a name such as "twenty.conf"', "text": 'a scenario in triple quotes (""")',
    "points": "a whole number from 1 to 10,000", "rubric": '"strict" or "official"',
    "assignment": '"mp1" or "mp2"', "properties": 'a list such as ["consistency"]',
    "succeed": 'a list of ticks such as [20, 60], or "all"',
    "tolerates": 'a number of peers, or "minority"', "recovers_within": "a number of ticks",
}  # fmt: skip
_SYNTAX = 'each [[test]] needs conf = "NAME.conf" and points = NUMBER'


class OwnTest(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A custom test: one `[[test]]` table, as described in docs/how-to/grade-a-class.md.

    `read_own_tests` loads the scenario file `conf` into `text`, and fills in the omitted fields.
    """

    conf: str
    points: Annotated[int, msgspec.Meta(ge=1, le=10_000)]
    rubric: Literal["strict", "official"] = "strict"
    hidden: bool = True
    nodes: bool = False
    assignment: Assignment | None = None
    text: str = ""
    properties: tuple[str, ...] | None = None
    succeed: tuple[int, ...] | Literal["all"] | None = None
    tolerates: Annotated[int, msgspec.Meta(ge=0)] | Literal["minority"] = 0
    recovers_within: Annotated[int, msgspec.Meta(ge=1)] | None = None

    @property
    def demands(self) -> Demands:
        """The requirements that a Python node must meet to pass this test.

        They are used for scenarios that the course's own grading rules do not cover.
        """
        succeed = self.succeed if isinstance(self.succeed, tuple) else ()
        return Demands(self.properties or (), succeed, self.tolerates, self.recovers_within)

    @property
    def name(self) -> str:
        """The name of the scenario: the stem of `conf`, with unsafe characters replaced by "_"."""
        return re.sub(r"[^A-Za-z0-9_-]", "_", Path(self.conf).stem)

    def check(self, section: Section, *, has_rubric: bool = True) -> Check:
        """Combine the checks in `section` into the single check of this test.

        The points of `section` are scaled to the points of the test, and rounded down. Without a
        rubric, `section` has a single check of one point, which stands for all of `demands`.
        """
        share = int(section.total) * self.points // section.max
        prefix = HIDDEN if self.hidden else "own."
        name = prefix + self.name
        title = f"Scenario {self.name}"
        lost = [check for check in section.checks if check.points < check.max]
        if not lost:
            return Check(name, title, share, self.points, True, "All checks passed.")
        first = lost[0]
        reason = " ".join(dict.fromkeys(check.reason for check in lost))
        why = self._explain(section, first, reason, has_rubric=has_rubric)
        return Check(
            name, title, share, self.points, False, reason, first.evidence, first.tick, why
        )

    def _explain(
        self, section: Section, first_lost: Check, reason: str, *, has_rubric: bool
    ) -> LostPoints | None:
        known = first_lost.explanation
        if known is None:
            known = with_unknown_cause(first_lost, first_lost.title).explanation
        if known is None:
            return None
        if has_rubric:
            rule = self._describe_scaling()
            expected = f"{section.max} of {section.max}"
            seen = f"{section.total}. {reason}"
        else:
            rule = "This test gives full points or 0. The run must meet all of its requirements."
            expected = self._describe_demands()
            seen = reason
        return LostPoints(
            rule,
            expected,
            seen,
            causes=known.causes,
            specific=known.specific,
            defects=known.defects,
        )

    def _describe_scaling(self) -> str:
        rubric = f"The run is graded with the {self.rubric} rubric."
        if self.points == 1:  # Any share of one point is rounded down to 0.
            return f"{rubric} This test gives full points or 0: the run must pass every check."
        return (
            f"{rubric} If the run earns, for example, half of the rubric's points, it earns half "
            "of this test's points, rounded down."
        )

    def _describe_demands(self) -> str:
        demands = self.demands
        clauses = ["no exception", "no violated property"]
        if demands.properties:
            holds = verb(len(demands.properties), "holds", "hold")
            clauses.append(f"{join_words(demands.properties)} {holds}")
        if demands.succeed:
            ticks = verb(len(demands.succeed), "tick", "ticks")
            clauses.append(f"each operation at {ticks} {join_words(demands.succeed, 10)} succeeds")
        return "; ".join(clauses)


class OwnTests(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """All custom tests of a course. If `official` is true, the seven standard tests count too."""

    test: tuple[OwnTest, ...] = ()
    official: bool = True

    @property
    def language(self) -> Language:
        """The language of submissions to accept by default.

        "any" accepts C++ and Python. "auto" does too, unless the course provides C++ starter code.
        """
        return "any" if any(test.nodes for test in self.test) else "auto"


def read_own_tests(path: Path, find: Callable[[str], Path] | None = None) -> OwnTests:
    """Read a TOML file of custom tests, together with the scenarios that it names.

    `find` returns the path for the name of a scenario file. By default, scenarios are in the same
    folder as `path`. Raises `IntakeError` if the file or a scenario is invalid.
    """
    try:
        text = read_file(path, MAX_FILE).log_notes(path.name)
        found = _parse(unwrap(text).log_notes(path.name))
    except IntakeError as error:
        raise IntakeError(f"{path.name}: {error}") from None
    names = [*COURSE_SCENARIOS, *(test.name for test in found.test)]
    if not found.test or len(set(names)) < len(names):
        raise IntakeError(
            f"{path.name}: the file needs at least one [[test]], and each test's scenario needs a "
            "different name. Do not use the names of the course's seven scenarios"
        )
    tests = (_with_scenario(test, find or path.parent.joinpath) for test in found.test)
    return replace(found, test=tuple(tests))


def _parse(text: str) -> OwnTests:
    try:
        table: Any = read_toml(text, OwnTests)
    except tomllib.TOMLDecodeError as error:
        where = "the file"
        if found := re.search(r"\(at line (\d+)", str(error)):
            line = split_lines(text)[int(found[1]) - 1]
            where = f"line {found[1]}, {shown(line)},"
        raise IntakeError(f"{where} cannot be read; {_SYNTAX}") from None
    except RecursionError, ValueError:
        raise IntakeError(
            f"the file has too many nested brackets, or a number with too many digits; {_SYNTAX}"
        ) from None
    tests = table.get("test")
    if isinstance(tests, list) and all(isinstance(test, dict) for test in tests):
        table["test"] = [_convert(test, OwnTest, f"test {n}: ") for n, test in enumerate(tests, 1)]
    return _convert(table, OwnTests, "")


def _convert[Table: (OwnTest, OwnTests)](
    table: dict[str, Any], kind: type[Table], where: str
) -> Table:
    """Convert a TOML table to `kind`, or raise an `IntakeError` that names the invalid field."""
    fields = {field.name: field for field in msgspec.structs.fields(kind)}
    values = {}
    for name, value in table.items():
        if name not in fields:
            meant = suggest(name, fields)
            advice = f"did you mean {meant}?" if meant else f"the fields are {join_words(fields)}"
            if name in OwnTests.__struct_fields__:
                advice = "write it above the first [[test]]"
            raise IntakeError(f"{where}unknown field `{name[:40]}`; {advice}")
        if name in ("succeed", "tolerates") and isinstance(value, str):
            with suppress(UnreadableError):
                value = read_choice(value, ("all", "minority"))
        try:
            values[name] = msgspec.convert(value, fields[name].type)
        except msgspec.ValidationError:
            found = shown(str(value))
            raise IntakeError(f"{where}`{name}` must be {_VALUES[name]}, found {found}") from None
    if lacking := [name for name, field in fields.items() if field.required and name not in table]:
        raise IntakeError(f"{where}the field `{lacking[0]}` is missing; {_SYNTAX}")
    return kind(**values)


def _with_scenario(test: OwnTest, find: Callable[[str], Path]) -> OwnTest:
    try:
        text = test.text or read_file(find(test.conf), MAX_FILE).log_notes(test.conf)
        scenario = parse_scenario(text, test.name)
        check_unless_saved(scenario)
    except ScenarioError as error:
        raise IntakeError(str(error)) from None
    except (IntakeError, OSError) as error:
        raise IntakeError(f"{test.conf}: {getattr(error, 'strerror', error)}") from None
    NotedText("", tuple(scenario.notes)).log_notes(test.conf)
    kind: Assignment = "mp2" if scenario.single_failure is None else "mp1"
    text = scenario.text if test.nodes else _for_framework(scenario)
    test = replace(test, text=text, assignment=test.assignment or kind)
    if course_test(scenario) is None:
        return _with_demands(test, scenario, test.assignment or kind)
    if test.demands != Demands() or test.succeed == "all":
        raise IntakeError(
            f"{test.conf}: a scenario with SINGLE_FAILURE or CRUD_TEST is graded by a rubric, so "
            "its test cannot have the fields `properties`, `succeed`, `tolerates` or "
            "`recovers_within`; remove these fields, or remove that setting from the scenario"
        )
    return test


def _with_demands(test: OwnTest, scenario: Scenario, kind: Assignment) -> OwnTest:
    """Return `test` with its requirements validated, and defaults for those that it omits.

    The requirements are the properties that must hold and the operations that must succeed.
    """
    known = dict.fromkeys(prop.name for prop in (*PROPERTIES, *NODE_LIVENESS))
    try:
        named = _DEFAULT_PROPERTIES[kind] if test.properties is None else test.properties
        properties = tuple(read_choice(name, known) for name in named)
    except UnreadableError as error:
        raise IntakeError(f"{test.conf}: each item in the field `properties` {error}") from None
    has_recovery = test.tolerates or test.recovers_within
    if has_recovery and not set(properties) & set(_OF_RECOVERY):
        field = "recovers_within" if test.recovers_within else "tolerates"
        raise IntakeError(
            f"{test.conf}: the field `{field}` applies only to the properties "
            f"{join_words(_OF_RECOVERY)}; list one of them in `properties`, or remove the field"
        )
    of_built_in = [NodeReport.of(scenario, seed) for seed in _SEEDS]
    ticks = _find_required_ticks(test, scenario, kind, of_built_in)
    _check_is_testable(test, properties, of_built_in, "the built-in store")
    fits_example = scenario.code is None and scenario.peers >= scenario.replicas
    if "consistency" in properties and fits_example:
        # The built-in store repeats its requests, so it answers more often than a student's must.
        example = scenario.with_(node="store")
        of_example = [NodeReport.of(example, seed) for seed in _SEEDS]
        _check_is_testable(test, ["consistency"], of_example, "Ringscope's example store.py")
    return replace(test, properties=properties, succeed=tuple(sorted(ticks)))


def _check_is_testable(
    test: OwnTest, properties: Collection[str], reports: Sequence[NodeReport], code: str
) -> None:
    """Raise `IntakeError` if the scenario leaves a required property of correct code unchecked.

    Students lose the points for such a property. A store that answers when it must not would get
    them, because only its answer can be checked. `reports` are the runs of the correct `code`.
    """
    for report in reports:
        for summary in report.properties:
            if summary.name in properties and summary.is_unchecked:
                raise IntakeError(
                    f"{test.conf}: this test requires {summary.name}, but its scenario does not "
                    f"check that property of {code}. {summary.text} Correct code "
                    "could get 0 points. Extend the scenario, or change the field `properties`"
                )


def _find_required_ticks(
    test: OwnTest, scenario: Scenario, kind: Assignment, of_built_in: Sequence[NodeReport]
) -> set[int]:
    """Return the ticks at which the operations begin that must succeed."""
    ticks = set(operation_ticks(scenario))
    if test.succeed == "all":
        return ticks
    if test.succeed is not None:
        if unused := set(test.succeed) - ticks:
            raise IntakeError(
                f"{test.conf}: the field `succeed` lists tick {min(unused)}, but no operation "
                "begins at that tick"
            )
        return set(test.succeed)
    if kind == "mp1":
        return set()
    for report in of_built_in:
        ticks -= set(report.failed_ticks(scenario))
    if not ticks and test.properties is None:
        raise IntakeError(
            f"{test.conf}: this test does not require any operation to succeed, so a node that "
            "does nothing would pass; add operations, list the properties to check, or write "
            'assignment = "mp1"'
        )
    return ticks


def _for_framework(scenario: Scenario) -> str:
    """Return the text of `scenario` in the exact format that the course's C++ framework reads.

    Raises `IntakeError` if the scenario uses features that the framework does not have.
    """
    text = f"MAX_NNB: {scenario.peers}\n"
    if scenario.single_failure is not None:
        text += f"SINGLE_FAILURE: {scenario.single_failure:d}\n"
        text += (
            f"DROP_MSG: {scenario.drop_messages:d}\nMSG_DROP_PROB: {scenario.drop_probability}\n"
        )
    if scenario.crud_test is not None:
        text += f"CRUD_TEST: {scenario.crud_test}\n"
    read = parse_scenario(text, scenario.name)
    settings = ScenarioSettings.__dataclass_fields__
    is_same = all(getattr(read, name) == getattr(scenario, name) for name in settings)
    if scenario.timeline or not is_same or course_test(scenario) is None:
        raise IntakeError(
            f"{scenario.name}.conf: the course's C++ framework cannot run this scenario. It "
            "supports only MAX_NNB with CRUD_TEST, or MAX_NNB with SINGLE_FAILURE, DROP_MSG and "
            "MSG_DROP_PROB. If the test is for Python nodes, add nodes = true to the test"
        )
    return text
