"""Read the values and actions of a `.conf`, and report each mistake at its line.

`scenario._read_fields` calls these steps in order, and stores their results.
"""

__lazy_modules__ = ["ringscope.simulation.scenario.series"]

import re
from collections.abc import Callable, Container, Iterable, Mapping, Sequence
from functools import partial
from itertools import islice
from operator import attrgetter, itemgetter
from typing import TYPE_CHECKING, Any

import msgspec

from ringscope.actions.action import Action
from ringscope.actions.line_parser import ScenarioError, Token, tokenize
from ringscope.actions.operations import ClientOperation
from ringscope.actions.param_types import MAX_TICKS
from ringscope.simulation.faults.registry import parse_tokens, split_tick, validate
from ringscope.simulation.faults.validation import TimelineValidator
from ringscope.simulation.scenario.conf_syntax import ConfEntry, ErrorCollector, parse_entries
from ringscope.simulation.scenario.series import (
    RandomCrashes,
    Series,
    SeriesLine,
    SeriesWriter,
    find_late_options,
    find_series,
)
from ringscope.simulation.scenario.settings import (
    MAX_PEERS,
    MAX_POSITIONS,
    SETTINGS,
    ScenarioSettings,
    Setting,
)
from ringscope.support.intake.values import shown
from ringscope.support.lazy import lazy_pattern
from ringscope.support.yielding import in_slices

if TYPE_CHECKING:
    from ringscope.simulation.scenario.expectations import Expectation
    from ringscope.workloads.declared import DeclaredWorkload

#: No action has this many arguments. The limit keeps a long line of the word EXPECT quick.
_MAX_KEYWORD_TRIES = 20
#: A line without these words is no series. Most scenarios then need not import that module.
_SERIES_WORDS = lazy_pattern(
    r"(?i)\b(?:LOAD|RANDOM|EVERY)\b|^AT \d+ (?:CREATE|READ|UPDATE|DELETE) .* UNTIL "
)

type _Parse = Callable[[list[Token]], "Action | Series"]


def find_unreadable_text(text: str) -> str | None:
    """Return the reason why `text` has no lines to read, or None if it has some."""
    if "\0" in text:
        return "is not plain text; save it as plain text in UTF-8"
    if not text.removeprefix("\ufeff").strip():
        return "is empty; it needs at least a line such as MAX_NNB: 10"
    return None


class NumberedAction(msgspec.Struct):
    """An action and the number of its `AT` line, counted from 1."""

    action: Action
    line: int


class ConfReader:
    """The content of one `.conf` in the strict syntax. All errors go to `complaints`.

    Args:
        settings: The allowed settings by name, including the constants of the node.

    Attributes:
        entries: The settings and `AT` lines, in file order.
        lines: The line of each given setting by its field, even if its value is invalid.
        values_by_name: The valid values of settings and constants, by names such as `MAX_NNB`.
        values: The valid values of the built-in settings, by fields such as `peers`.
        invalid_fields: The fields that have a line, but no value in `values`.
        expectations: The valid expectations that `read_timeline` has found.
        series: The valid lines with many actions that `read_timeline` has found.
        peers: The highest peer number that `read_timeline` has found.
    """

    def __init__(
        self, text: str, settings: Mapping[str, Setting], complaints: ErrorCollector
    ) -> None:
        self._complaints = complaints
        self.entries = list(in_slices(parse_entries(text, complaints, settings)))
        self.expectations: list[Expectation] = []
        self.series: list[SeriesLine] = []
        self.peers = 0
        self.lines: dict[str, int] = {}
        by_field: dict[str, Any] = {}
        for entry in self.entries:
            if entry.key is not None:
                setting = settings[entry.key]
                self.lines[setting.field] = entry.line
                with complaints.at_line(entry.line):
                    by_field[setting.field] = setting.read(entry.value)
        self.values_by_name: dict[str, Any] = {}
        self.values: dict[str, Any] = {}
        for name, setting in settings.items():
            if setting.field in by_field:
                self.values_by_name[name] = by_field[setting.field]
                if setting is SETTINGS.get(name):  # A node's constant may have replaced it.
                    self.values[setting.field] = by_field[setting.field]
        self.invalid_fields = self.lines.keys() - self.values.keys()

    def last_line_of(self, names: Iterable[str]) -> int:
        """Return the last line that sets one of `names`, or 0 if none does."""
        return max(self.lines.get(name.lower(), 0) for name in names)

    def report_errors_without_peers(self) -> None:
        """Report the errors that can be found although `MAX_NNB` is missing or invalid."""
        is_reported = any("MAX_NNB" in error.keys for error in self._complaints.errors)
        if "peers" not in self.lines and not is_reported:
            node = self.values.get("node", "")
            advice = "add a line such as MAX_NNB: 10"
            if node.isdecimal():
                advice = f"NODE selects the code that the peers run; did you mean MAX_NNB: {node}?"
            self._complaints.add(ScenarioError(f"MAX_NNB is missing; {advice}"))
        for entry in self.entries:  # Check each line as far as that is possible on its own.
            with self._complaints.at_line(entry.line):
                is_action = entry.key is None and "EXPECT" not in entry.value.upper()
                if is_action and "node" not in self.lines:
                    tick, words = split_tick(entry.value)
                    _parse_any(words, tick, MAX_PEERS, max(MAX_TICKS, tick + 1), None)

    # --- settings that must fit together ----------------------------------------------------------

    def check_timeouts(self, settings: ScenarioSettings) -> None:
        """Check that a member is suspected before it is removed."""
        if settings.t_cleanup <= settings.t_fail:
            self._report(
                f"T_CLEANUP must be more than T_FAIL, but T_CLEANUP is {settings.t_cleanup} and "
                f"T_FAIL is {settings.t_fail}; write for example T_CLEANUP: {2 * settings.t_fail}",
                about=("T_FAIL", "T_CLEANUP"),
            )

    def check_quorums(self, settings: ScenarioSettings, constants: Container[str]) -> None:
        """Check that each quorum can be reached, unless it is one of the node's `constants`."""
        quorums = {"READ_QUORUM": settings.read_quorum, "WRITE_QUORUM": settings.write_quorum}
        for name, quorum in quorums.items():
            if quorum > settings.replicas and name not in constants:
                self._report(
                    f"{name} must be at most REPLICAS, but {name} is {quorum} and REPLICAS is "
                    f"{settings.replicas}; write for example {name}: {settings.replicas // 2 + 1}",
                    about=("REPLICAS", name),
                )

    def check_virtual_nodes(self, settings: ScenarioSettings) -> None:
        """Check that the positions of all peers fit on the ring."""
        most = max(1, MAX_POSITIONS // settings.peers)
        if settings.virtual_nodes > most:
            self._report(
                f"VIRTUAL_NODES must be at most {most} for {settings.peers} peers, found "
                f"{settings.virtual_nodes}; a ring has at most {MAX_POSITIONS} positions",
                about=("VIRTUAL_NODES",),
            )

    def check_test_begins(self, settings: ScenarioSettings, first_tick: int) -> None:
        """Check that the run reaches `first_tick`, in which the course's test begins."""
        if settings.ticks <= first_tick:
            self._report(
                f"TICKS must be more than {first_tick}, found {settings.ticks}. The course's test "
                f"only begins at that tick, because {settings.peers} peers need that long to form "
                "a stable group. Remove TICKS, or let more peers start at once, as in "
                "STARTS_PER_TICK: 100",
                about=("TICKS",),
            )

    def _report(self, message: str, *, about: Iterable[str]) -> None:
        self._complaints.add(ScenarioError(message), self.last_line_of(about))

    # --- the timeline -----------------------------------------------------------------------------

    def read_timeline(
        self,
        new_validator: Callable[[], TimelineValidator],
        settings: ScenarioSettings,
        workload: "DeclaredWorkload | None",
    ) -> list[NumberedAction]:
        """Return the valid actions with their lines, and report those that contradict others.

        The `AT` lines are read in order of tick, because a JOIN adds a peer for the lines after it.
        """
        ticks = settings.ticks
        cluster = new_validator()
        timeline = []
        series: dict[int, Series] = {}
        expected_of_series: dict[int, list[Token]] = {}
        for tick, entry, words in self._sort_by_tick(ticks):
            line = entry.line
            with self._complaints.at_line(line):
                read = _parse_any if _SERIES_WORDS.search(entry.value) else parse_tokens
                parse = partial(
                    read, tick=tick, peers=cluster.peers, ticks=ticks, workload=workload
                )
                found, expected = _split_line(entry.value, words, parse)
                if found is None or isinstance(found, Action):
                    if found:
                        validate(cluster, found, line)
                        timeline.append(NumberedAction(found, line))
                    if expected is not None:
                        self._add_expectation(expected, line, tick, ticks, found)
                    continue
                if isinstance(found, RandomCrashes) and found.count:
                    cluster.random_failures = True
                series[line] = found
                if expected is not None:
                    expected_of_series[line] = expected
        if series:
            writer = SeriesWriter(series, settings, workload)
            for line in series:
                with self._complaints.at_line(line):
                    timeline += self._write_out(writer, line, expected_of_series.get(line), ticks)
            timeline.sort(key=attrgetter("action.tick", "line"))
            self._check_coordinators(timeline, series, new_validator())
        self.peers = cluster.peers
        self._note_similar_keys(timeline)
        return timeline

    def _sort_by_tick(self, ticks: int) -> list[tuple[int, ConfEntry, list[Token]]]:
        """Return each `AT` line with its tick and its other words. Read the `EXPECT` lines."""
        timed = []
        for entry in self.entries:
            if entry.key is None:
                with self._complaints.at_line(entry.line):
                    if entry.value.startswith("EXPECT"):
                        self._add_expectation(tokenize(entry.value)[1:], entry.line, None, ticks)
                    else:
                        tick, words = split_tick(entry.value)
                        timed.append((tick, entry, words))
        return sorted(timed, key=itemgetter(0))

    def _write_out(
        self, writer: "SeriesWriter", line: int, expected: Sequence[Token] | None, ticks: int
    ) -> list[NumberedAction]:
        """Return the actions of the series in `line`, and add what is `expected` of them."""
        entry, actions = writer.write_out(line)
        self.series.append(entry)
        if expected is not None:
            first = actions[0] if actions else None
            self._add_expectation(
                expected, line, entry.series.tick, ticks, first, str(entry.series)
            )
        return [NumberedAction(action, line) for action in actions]

    def _check_coordinators(
        self, timeline: Sequence[NumberedAction], lines: Iterable[int], cluster: TimelineValidator
    ) -> None:
        """Report each of the series in `lines` that goes on while its peer after `VIA` is down."""
        unreported = set(lines)
        for numbered in in_slices(timeline):
            try:
                validate(cluster, numbered.action, numbered.line)
            except ScenarioError as error:
                if numbered.line in unreported:
                    unreported.remove(numbered.line)
                    self._complaints.add(error, numbered.line)

    def _add_expectation(
        self,
        words: Sequence[Token],
        line: int,
        tick: int | None,
        ticks: int,
        action: Action | None = None,
        series: str = "",
    ) -> None:
        # Most scenarios have no expectations, and every command waits for this module's imports.
        from ringscope.simulation.scenario.expectations import MAX_EXPECTATIONS, parse_expectation

        if len(self.expectations) == MAX_EXPECTATIONS:
            raise ScenarioError(
                f"a scenario can have at most {MAX_EXPECTATIONS:,} expectations; split this test"
            )
        self.expectations.append(parse_expectation(words, line, tick, ticks, action, series))

    def check_expectations(self, timeline: Sequence[Action] | None) -> None:
        """Report the expectations that name a peer, operation or key that the run lacks.

        `timeline` has all actions of the run, or is None if they depend on the seed.
        """
        from ringscope.simulation.scenario.expectations import check_subjects

        operations = keys = None
        if timeline is not None:
            used = [action.key for action in timeline if isinstance(action, ClientOperation)]
            operations = len(used)
            keys = dict.fromkeys(used)
        for expectation in self.expectations:
            with self._complaints.at_line(expectation.line):
                check_subjects(expectation, self.peers, operations, keys)

    def _note_similar_keys(self, timeline: Sequence[NumberedAction]) -> None:
        """Add a note for each key that is never created and is probably a mistake.

        Such a key differs from a created key only in case or punctuation.
        """
        actions = [numbered.action for numbered in timeline]
        created = [
            action.key
            for action in actions
            if isinstance(action, ClientOperation) and action.stores and not action.needs_key
        ]
        exact = set(created)
        similar = {_letters_of(key): key for key in in_slices(created)}
        for numbered in in_slices(timeline):
            action = numbered.action
            key = vars(action).get("key")
            if key in exact:
                continue
            if key and (other := similar.get(_letters_of(key))):
                self._complaints.note(
                    f"the key {shown(key)} is never created, but the similar key {shown(other)} is "
                    "created",
                    numbered.line,
                )


def _parse_any(
    words: list[Token], tick: int, peers: int, ticks: int, workload: "DeclaredWorkload | None"
) -> "Action | Series":
    series = find_series(words, tick, peers, ticks, workload)
    return series or parse_tokens(words, tick, peers, ticks, workload)


def _split_line(
    text: str, words: list[Token], parse: _Parse
) -> "tuple[Action | Series | None, list[Token] | None]":
    """Return the action or series in the `words` of the line `text`, and the words after `EXPECT`.

    Either is None if it is missing.
    """
    if "EXPECT" not in text.upper():
        return parse(words), None
    found, expected = _split_at_keyword(words, parse)
    if found and expected and _SERIES_WORDS.search(text):
        index = find_late_options(found, expected)
        if index is not None:
            before_keyword = words[: -len(expected) - 1]
            return parse(before_keyword + expected[index:]), expected[:index]
    return found, expected


def _split_at_keyword(
    words: list[Token], parse: _Parse
) -> "tuple[Action | Series | None, list[Token] | None]":
    """Return the action before `EXPECT` and the words after it. Either is None if it is missing.

    A key or a value may also be the word EXPECT, so the keyword must follow a complete action.
    """
    from ringscope.simulation.scenario.expectations import find_keywords

    errors = []
    for index in islice(find_keywords(words), _MAX_KEYWORD_TRIES):
        try:
            return parse(words[:index]) if index else None, words[index + 1 :]
        except ScenarioError as error:
            errors.append(error)
    try:
        return parse(words), None
    except ScenarioError as error:
        raise errors[-1] if errors else error from None


def _letters_of(key: str) -> str:
    return re.sub(r"^key=|[\W_]", "", key.casefold()) or key
