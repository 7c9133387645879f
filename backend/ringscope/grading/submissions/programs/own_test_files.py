"""Read the tests of course staff: a folder of `.conf` files, one such file, or a TOML file.

A TOML file lists its tests in `[[test]]` tables. In a folder, the file `tests.toml` may instead
have only settings, such as `official = false`. They then apply to all `.conf` files of the folder.
"""

import re
import tempfile
import tomllib
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from ringscope.analysis.lessons.toml_spelling import read_toml, split_lines
from ringscope.checking.course.official import course_test, grade_run
from ringscope.grading.submissions.programs.own_test_fields import complete_test
from ringscope.grading.submissions.programs.own_tests import OwnTest, OwnTests, name_of_test
from ringscope.simulation.scenario import (
    COURSE_SCENARIOS,
    MAX_FILE,
    Scenario,
    ScenarioError,
    parse_scenario,
)
from ringscope.simulation.scenario.framework_limits import check_unless_saved
from ringscope.simulation.scenario.settings import MAX_POINTS
from ringscope.support.intake.decoding import NotedText, decode, read_file
from ringscope.support.intake.files import DiskFile, IntakeError, head_of
from ringscope.support.intake.trees import open_tree
from ringscope.support.intake.unwrapping import unwrap
from ringscope.support.intake.values import UnreadableError, read_choice, shown, suggest
from ringscope.support.phrasing import join_words
from ringscope.support.testcases import (
    SUITE_DIR,
    is_test_name,
    is_toml_name,
    list_settings_files,
    list_tests,
)

_FLAG = "true or false"
#: A description of the valid values of each field, for error messages.
_VALUES = {
    "test": "tables that begin with [[test]]", "official": _FLAG, "hidden": _FLAG, "nodes": _FLAG,
    "trial": _FLAG, "conf": 'a name such as "twenty.conf"',
    "text": 'a scenario in triple quotes (""")',
    "points": f"a whole number from 0 to {MAX_POINTS:,}", "rubric": '"strict" or "official"',
    "assignment": '"mp1" or "mp2"', "properties": 'a list such as ["consistency"]',
    "succeed": 'a list of ticks such as [20, 60], or "all"',
    "tolerates": 'a number of peers, or "minority"', "recovers_within": "a number of ticks",
}  # fmt: skip
_SYNTAX = 'each [[test]] needs conf = "NAME.conf" and points = NUMBER'

#: Returns the path of the scenario that a `[[test]]` table names.
type _Finder = Callable[[str], Path]


class _TomlFile(msgspec.Struct, frozen=True):
    """The fields of a TOML file of tests. `hidden` is the default for each test."""

    test: tuple[OwnTest, ...] = ()
    official: bool = True
    hidden: bool = True
    trial: bool = True


def read_own_tests(path: Path) -> OwnTests:
    """Read the tests in a folder, a zip file, a `.conf` or a TOML file.

    Raises `IntakeError` if there is no test, or if a file is invalid.
    """
    if path.is_dir():
        is_shipped = path.resolve() == SUITE_DIR.resolve()
        toml_file = _find_only_toml_file(list_settings_files(path))
        return _read_folder(path, toml_file, path.joinpath, _TomlFile(hidden=not is_shipped))
    if is_test_name(path.name):
        return _read_suite([path], _TomlFile())
    if path.suffix.lower() == ".zip":
        with tempfile.TemporaryDirectory() as folder:
            try:
                open_tree(path).write(Path(folder))
            except (IntakeError, OSError) as error:
                raise IntakeError(f"{path.name}: {getattr(error, 'strerror', error)}") from None
            return read_uploaded_tests(Path(folder))
    settings = _read_toml_file(path, path.parent.joinpath)
    if not settings.test:
        raise IntakeError(
            f"{path.name}: the file needs at least one [[test]]. To use all .conf files of a "
            "folder, pass that folder"
        )
    return _as_tests(settings)


def read_uploaded_tests(upload: Path) -> OwnTests:
    """Read the tests anywhere below the folder `upload`. They cannot name a file outside of it.

    The TOML file may have any name. Raises `IntakeError` like `read_own_tests`.
    """
    files = {path for path in upload.rglob("*") if path.is_file()}
    toml_file = _find_only_toml_file([path for path in files if is_toml_name(path.name)])
    scenarios = [path for path in files if is_test_name(path.name)]
    folders = sorted({path.parent for path in scenarios}) or [upload]
    if toml_file:
        folders = [toml_file.parent]
    if len(folders) > 1:
        raise IntakeError("the tests are in several folders; put all .conf files in one folder")
    [folder] = folders

    def find(conf: str) -> Path:
        if folder / conf not in files:
            raise IntakeError("it is missing from the files of the tests")
        return folder / conf

    return _read_folder(folder, toml_file, find, _TomlFile())


def check_file_has_no_tables(path: Path) -> None:
    """Like `check_has_no_tables`, for a file on disk."""
    check_has_no_tables(head_of(DiskFile(path), MAX_FILE), str(path))


def check_has_no_tables(content: bytes, name: str) -> None:
    """Raise `IntakeError` if the `content` of a suite's `tests.toml`, called `name`, lists tests.

    Only the grading of programs follows `[[test]]` tables. They choose the tests and change their
    points and rules, so grading the folder's `.conf` files would give another result. The other
    settings change no test's points.
    """
    try:
        fields = _parse(unwrap(decode(content).text).text)
    except IntakeError as error:
        raise IntakeError(f"{name}: {error}") from None
    if fields.get("test"):
        raise IntakeError(
            f"{name} has [[test]] tables, which only grade-program follows. Use `ringscope "
            "grade-program SOLUTION --tests FOLDER`. To use the .conf files without these tables, "
            "pass the files instead of their folder"
        )


def _find_only_toml_file(paths: Sequence[Path]) -> Path | None:
    if len(paths) > 1:
        raise IntakeError(
            f"the tests have {len(paths)} .toml files, but at most one is allowed; leave out the "
            "others"
        )
    return paths[0] if paths else None


def _read_folder(
    folder: Path, toml_file: Path | None, find: _Finder, settings: _TomlFile
) -> OwnTests:
    """`settings` apply if there is no `toml_file`."""
    if toml_file:
        settings = _read_toml_file(toml_file, find)
    paths = list_tests(folder)
    if not settings.test:
        return _read_suite(paths, settings)
    listed = {test.name for test in settings.test}
    unlisted = tuple(path.name for path in paths if name_of_test(path.name) not in listed)
    return replace(_as_tests(settings), unlisted=unlisted)


def _as_tests(settings: _TomlFile) -> OwnTests:
    return OwnTests(settings.test, settings.official, settings.trial)


# --- .conf files ----------------------------------------------------------------------------------


def _read_suite(paths: Sequence[Path], settings: _TomlFile) -> OwnTests:
    if not paths:
        raise IntakeError("the tests have no .conf file; pass a folder with one for each test")
    tests: dict[str, OwnTest] = {}
    for path in paths:
        test = _read_test_of_suite(path, is_hidden=settings.hidden)
        if tests.setdefault(test.name, test) is not test:
            raise IntakeError(f"{path.name}: another test is called {test.name}; rename this file")
    if not any(test.points for test in tests.values()):
        raise IntakeError("the tests give no points; raise POINTS in one of them")
    return OwnTests(tuple(tests.values()), settings.official, settings.trial, is_suite=True)


def _read_test_of_suite(path: Path, *, is_hidden: bool) -> OwnTest:
    scenario = _read_scenario(path.name, "", path.parent.joinpath)
    if not scenario.expectations and course_test(scenario) is None:
        raise IntakeError(
            f"{path.name}: this test expects nothing, so it cannot give points. Add an "
            "expectation, as in AT 120 READ tea EXPECT value black, or remove the file"
        )
    conf = path.name
    if name_of_test(conf) in COURSE_SCENARIOS:  # The runs of a program are stored by their names.
        conf = f"own-{conf}"
    # `ringscope grade` uses the official rubric too.
    test = OwnTest(conf, _get_points(scenario), rubric="official", hidden=is_hidden)
    return complete_test(test, scenario)


def _get_points(scenario: Scenario) -> int:
    """Return the points of a test that no `[[test]]` table gives points."""
    if not scenario.expectations and scenario.points is None:
        return sum(section.max for section in grade_run(scenario, []))
    return scenario.max_points


def _read_scenario(conf: str, text: str, find: _Finder) -> Scenario:
    """Parse `text`, or the file `conf` if `text` is empty."""
    try:
        text = text or read_file(find(conf), MAX_FILE).log_notes(conf)
        scenario = parse_scenario(text, name_of_test(conf))
        check_unless_saved(scenario)
    except ScenarioError as error:
        raise IntakeError(str(error)) from None
    except (IntakeError, OSError) as error:
        raise IntakeError(f"{conf}: {getattr(error, 'strerror', error)}") from None
    NotedText("", tuple(scenario.notes)).log_notes(conf)
    return scenario


# --- TOML files -----------------------------------------------------------------------------------


def _read_toml_file(path: Path, find: _Finder) -> _TomlFile:
    """Return the fields of the file, with a complete test for each of its tables."""
    try:
        text = read_file(path, MAX_FILE).log_notes(path.name)
        fields = _parse(unwrap(text).log_notes(path.name))
        tables = fields.get("test")
        if isinstance(tables, list) and all(isinstance(table, dict) for table in tables):
            del fields["test"]
        else:
            tables = []
        settings = _convert(fields, _TomlFile, "")
        defaults = {"hidden": settings.hidden, "points": 0}
        listed = [
            _convert(defaults | table, OwnTest, f"test {number}: ")
            for number, table in enumerate(tables, 1)
        ]
    except IntakeError as error:
        raise IntakeError(f"{path.name}: {error}") from None
    names = [*COURSE_SCENARIOS, *(test.name for test in listed)]
    if len(set(names)) < len(names):
        raise IntakeError(
            f"{path.name}: each test's scenario needs a different name. Do not use the names of "
            "the course's seven scenarios"
        )
    tests = []
    for number, (table, test) in enumerate(zip(tables, listed, strict=True), 1):
        scenario = _read_scenario(test.conf, test.text, find)
        points = test.points
        if "points" not in table:
            if not scenario.expectations and scenario.points is None:
                raise IntakeError(
                    f"{path.name}: test {number}: the field `points` is missing; {_SYNTAX}"
                )
            points = _get_points(scenario)
        tests.append(complete_test(replace(test, points=points), scenario))
    return replace(settings, test=tuple(tests))


def _parse(text: str) -> dict[str, Any]:
    try:
        fields: Any = read_toml(text, _TomlFile)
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
    return dict(fields)


def _convert[Table: (OwnTest, _TomlFile)](
    table: dict[str, Any], kind: type[Table], where: str
) -> Table:
    """Convert a TOML table to `kind`, or raise an `IntakeError` that names the invalid field."""
    fields = {field.name: field for field in msgspec.structs.fields(kind)}
    values = {}
    for name, value in table.items():
        if name not in fields:
            meant = suggest(name, fields)
            advice = f"did you mean {meant}?" if meant else f"the fields are {join_words(fields)}"
            if name in _TomlFile.__struct_fields__:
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
