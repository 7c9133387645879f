"""Parse the lines of a scenario that stand for many actions.

    AT 100 READ tea EVERY 2 UNTIL 200
    AT 60 LOAD 2 PER TICK KEYS 50
    AT 100 FAIL RANDOM 3

Such a line is a *series*. `SeriesWriter` replaces it with ordinary actions when the scenario is
parsed. So the simulation, the checks and the explanations never see a series, and the run has the
same id as one in which a user has typed each line.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from fractions import Fraction
from itertools import islice, pairwise
from math import ceil
from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from ringscope.actions.action import Action
from ringscope.actions.line_parser import LineParser, ScenarioError, Token
from ringscope.actions.operations import OPERATIONS, ClientOperation, Create, Read, Update
from ringscope.actions.param_types import MAX_TICKS, PeerType, ProbabilityType, UntilType
from ringscope.simulation.faults.peers import FailRandom
from ringscope.simulation.faults.registry import check_tick, parse_tokens
from ringscope.simulation.scenario.settings import ScenarioSettings
from ringscope.support.intake.values import read_number
from ringscope.support.phrasing import clip
from ringscope.support.randomness import draw_in_python, stream_key
from ringscope.support.yielding import in_slices

if TYPE_CHECKING:
    from ringscope.workloads.declared import DeclaredWorkload

#: The most operations that all series of a scenario may stand for, and the most characters in the
#: lines of these operations. Both are more than fits into the largest `.conf`.
MAX_OPERATIONS = 100_000
MAX_CHARACTERS = 4_000_000
LOAD_EXAMPLE = "LOAD 2 PER TICK KEYS 50 READS 0.9 UNTIL 200"
#: No operation has this many arguments. The limit keeps a long line of the word EVERY quick.
_MAX_OPERATION_WORDS = 20
_MAX_EXAMPLE_CHARACTERS = 60
#: Stored runs depend on this key, as on everything else that decides the operations of a load.
_KINDS_KEY = stream_key(0, "load")


class Repetition(msgspec.Struct, frozen=True):
    """An operation that a client sends again and again.

    Attributes:
        operation: The first of the operations.
        every: The ticks from one operation to the next.
        until: The first tick without an operation, or None for the end of the run.
    """

    operation: ClientOperation
    every: int
    until: int | None = None

    @property
    def tick(self) -> int:
        """The tick of the first operation."""
        return self.operation.tick

    def __str__(self) -> str:
        return f"{self.operation} EVERY {self.every}{_format_until(self.until)}"


class Load(msgspec.Struct, frozen=True):
    """Clients that create the keys `key1`, `key2` and so on, and then read or update them in turn.

    Going through the keys in turn keeps the operations on one key as far apart as possible. So a
    timeout is due to a fault, and not to a race between two clients.

    Attributes:
        rate: The reads and updates per tick.
        reads: The share of reads among them.
        until: The first tick without an operation, or None for the end of the run.
    """

    tick: int
    rate: float = 1
    keys: int = 20
    reads: float = 0.5
    until: int | None = None

    def __str__(self) -> str:
        usual = Load(self.tick)
        text = f"AT {self.tick} LOAD"
        if self.rate != usual.rate:
            text += f" {ProbabilityType().format(self.rate)} PER TICK"
        if self.keys != usual.keys:
            text += f" KEYS {self.keys}"
        if self.reads != usual.reads:
            text += f" READS {ProbabilityType().format(self.reads)}"
        return text + _format_until(self.until)


class RandomCrashes(msgspec.Struct, frozen=True):
    """`count` random live members crash in the same tick."""

    tick: int
    count: int

    @property
    def actions(self) -> list[Action]:
        """A crash of one random member, `count` times."""
        return [FailRandom(self.tick)] * self.count

    def __str__(self) -> str:
        return f"{FailRandom(self.tick)} {self.count}"


type Series = Repetition | Load | RandomCrashes


class SeriesLine(msgspec.Struct, frozen=True):
    """A series, the number of its line, and the first tick in which it sends no operation."""

    series: Series
    line: int
    end: int

    def with_fixed_end(self) -> Series:
        """Return a series that has the same actions, however long the run is."""
        if isinstance(self.series, RandomCrashes) or self.end == self.series.tick:
            return self.series
        return replace(self.series, until=self.end)


def _format_until(until: int | None) -> str:
    return "" if until is None else f" UNTIL {until}"


# --- parsing --------------------------------------------------------------------------------------


def find_series(
    words: Sequence[Token], tick: int, peers: int, ticks: int, workload: "DeclaredWorkload | None"
) -> Series | None:
    """Parse the `words` after `AT <tick>` as a series, or return None if they are not meant as one.

    Raises `ScenarioError` for an invalid series. The arguments are those of `parse_tokens`.
    """

    def parser(verb: str, example: str, arguments: Sequence[Token]) -> LineParser:
        check_tick(tick, ticks)
        return LineParser(verb, lambda _: example, list(arguments), tick, peers, ticks)

    if not words:
        return None
    has_load_operation = workload is not None and "load" in workload.operations
    if words[0].is_keyword("LOAD") and not has_load_operation:
        return _parse_load(parser("LOAD", LOAD_EXAMPLE, words[1:]))
    if len(words) > 2 and words[0].is_keyword("FAIL") and words[1].is_keyword("RANDOM"):
        line = parser("FAIL RANDOM", "FAIL RANDOM or FAIL RANDOM 2", words[2:])
        count = line.take_int(0, peers, "a number of peers")
        line.expect_end()
        return RandomCrashes(tick, count)
    errors = []
    for index in islice(find_repeat_keywords(words), _MAX_OPERATION_WORDS):
        # A key or a value may also be one of these words, so a complete operation must come first.
        try:
            operation = parse_tokens(list(words[:index]), tick, peers, ticks, workload)
        except ScenarioError as error:
            errors.append(error)
            continue
        if not isinstance(operation, ClientOperation):
            return None
        example = f"{clip(operation.text, _MAX_EXAMPLE_CHARACTERS)} EVERY 2 UNTIL {ticks}"
        line = parser(words[0].text.upper(), example, words[index:])
        return _parse_repetition(operation, line)
    # No operation of the store has so many words, so a part such as the value is missing.
    is_of_store = workload is None and words[0].text.lower() in OPERATIONS
    if errors and is_of_store and len(words) > 3 and not words[3].is_keyword("VIA"):
        raise errors[0]
    return None


def find_repeat_keywords(words: Sequence[Token]) -> Iterator[int]:
    """Yield the index of each word that may be the keyword `EVERY` or `UNTIL` of a repetition."""
    for index, word in enumerate(words[:-1]):
        is_keyword = word.is_keyword("EVERY") or word.is_keyword("UNTIL")
        if is_keyword and not words[index + 1].is_keyword("VIA"):
            yield index


def find_late_options(found: Action | Series, answers: Sequence[Token]) -> int | None:
    """Return the index of an `EVERY` or `UNTIL` among the `answers` after `EXPECT`, or None.

    `found` is the part of the line before `EXPECT`. People write these options in both places.
    """
    is_single = isinstance(found, ClientOperation)
    if not (is_single or isinstance(found, Repetition | Load)):
        return None
    for index in find_repeat_keywords(answers):
        if index and not answers[index - 1].is_keyword("VALUE"):
            has_interval = any(word.is_keyword("EVERY") for word in answers[index:])
            return index if has_interval or not is_single else None
    return None


def _parse_repetition(operation: ClientOperation, line: LineParser) -> Repetition:
    readers = {"EVERY": _read_interval, "UNTIL": UntilType().parse}
    if operation.via is None:
        readers["VIA"] = PeerType().parse
    options = _read_options(line, readers)
    if "every" not in options:
        raise line.error("EVERY and a number of ticks before UNTIL")
    if "via" in options:
        operation = operation.replace(via=options.pop("via"))
    return Repetition(operation, **options)


def _read_interval(line: LineParser) -> int:
    if line.next_is("TICK"):  # This is "EVERY TICK".
        line.words.pop(0)
        return 1
    interval = line.take_int(1, MAX_TICKS, "a number of ticks")
    _skip(line, "TICK", "TICKS")
    return interval


def _parse_load(line: LineParser) -> Load:
    readers = {"KEYS": _read_keys, "READS": ProbabilityType().parse, "UNTIL": UntilType().parse}
    load = Load(line.tick)
    if line.words and not line.next_is(*readers):
        load = Load(line.tick, _read_rate(line))
    return replace(load, **_read_options(line, readers))


def _read_rate(line: LineParser) -> float:
    expected = f"KEYS, READS, UNTIL or a number of operations per tick from 0 to {MAX_OPERATIONS}"
    word = line.take_token(expected).text
    rate = line.read(word, expected, read_number)
    if not 0 <= rate <= MAX_OPERATIONS:
        raise line.error(expected, word)
    if _skip(line, "PER") and not _skip(line, "TICK"):
        raise line.error("TICK after PER", line.words[0].text if line.words else None)
    return abs(rate)


def _read_keys(line: LineParser) -> int:
    return line.take_int(1, MAX_OPERATIONS, "a number of keys")


def _skip(line: LineParser, *keywords: str) -> bool:
    """Consume the next word if it is one of `keywords`, and return whether it was."""
    is_next = line.next_is(*keywords)
    if is_next:
        line.words.pop(0)
    return is_next


def _read_options(
    line: LineParser, readers: Mapping[str, Callable[[LineParser], Any]]
) -> dict[str, Any]:
    """Read the rest of `line` as keywords with values, in any order and each at most once.

    Returns the values by their keyword in lower case.
    """
    unused = dict(readers)
    options = {}
    while line.next_is(*unused):
        keyword = line.words[0].text.upper()
        line.expect_keyword(keyword, "a value")
        options[keyword.lower()] = unused.pop(keyword)(line)
    line.expect_end()
    return options


# --- writing out ----------------------------------------------------------------------------------


class SeriesWriter:
    """Replaces the series of one scenario with their actions.

    Args:
        by_line: The series by their line numbers, in order of time.
        settings: The settings of the scenario.
        workload: If the peers have one, its operations take the place of a load's operations.
    """

    def __init__(
        self,
        by_line: Mapping[int, Series],
        settings: ScenarioSettings,
        workload: "DeclaredWorkload | None",
    ) -> None:
        self._by_line = by_line
        self._operation_timeout = settings.operation_timeout
        # Without UNTIL, clients stop so early that their last operation ends within the run.
        self._usual_end = settings.ticks - settings.operation_timeout
        # A load ends when the next one begins.
        loads = [line for line, series in by_line.items() if isinstance(series, Load)]
        self._replaced_at = {line: by_line[later].tick for line, later in pairwise(loads)}
        self._operations = 0
        self._characters = 0
        # All loads share their keys, so that only the first one creates them.
        self._created_keys = 0
        self._uses = 0  # The number of their reads and updates so far.
        self._has_keys = workload is None or workload.has_keys
        self._convert: Callable[[ClientOperation], Action] = lambda operation: operation
        if workload:
            from ringscope.workloads.draws import Draws

            self._convert = Draws(workload, 1).translate

    def write_out(self, line: int) -> tuple[SeriesLine, Sequence[Action]]:
        """Return the series in `line` with its end, and its actions. Call this in order of time.

        Raises `ScenarioError` if there are too many actions, or if the run has no time for one.
        """
        series = self._by_line[line]
        if isinstance(series, RandomCrashes):
            return SeriesLine(series, line, series.tick), series.actions
        if isinstance(series, Load) and not series.rate:
            return SeriesLine(series, line, series.tick), []
        end = series.until or self._usual_end
        if end <= series.tick:
            raise ScenarioError(
                f"tick {series.tick} is so close to the end of the run that an operation might "
                "not end; choose an earlier tick, or raise TICKS"
            )
        end = min(end, self._replaced_at.get(line, end))
        return SeriesLine(series, line, end), self._list_operations(series, end)

    def _list_operations(self, series: Repetition | Load, end: int) -> list[Action]:
        if isinstance(series, Repetition):
            ticks = range(series.tick, end, series.every)
            self._count(len(ticks), len(str(series.operation)))
            return [series.operation.at(tick) for tick in in_slices(ticks)]
        creates = self._create_keys(series) if series.tick < end else []
        # The load goes on when every create has ended, so that no operation overtakes one.
        start = series.tick + self._operation_timeout if creates else series.tick
        rate = Fraction(str(series.rate))  # As a float, 0.1 is slightly more than a tenth.
        count = max(0, ceil((end - start) * rate))
        self._count(count, 0)
        ticks_of_load = (start + number // rate for number in in_slices(range(count)))
        operations = creates + [self._use_next_key(series, tick) for tick in ticks_of_load]
        return list(map(self._convert, in_slices(operations)))

    def _count(self, operations: int, characters_each: int) -> None:
        self._operations += operations
        self._characters += operations * characters_each
        if self._operations > MAX_OPERATIONS:
            raise ScenarioError(
                f"with this line, EVERY and LOAD stand for {self._operations:,} operations, but at "
                f"most {MAX_OPERATIONS:,} are allowed; send fewer, or end them earlier with UNTIL"
            )
        if self._characters > MAX_CHARACTERS:
            raise ScenarioError(
                f"with this line, the repeated operations have {self._characters:,} characters, "
                f"but at most {MAX_CHARACTERS:,} are allowed; use a shorter key or value"
            )

    def _create_keys(self, load: Load) -> list[ClientOperation]:
        """Return a create for each key of `load` that no earlier load has created."""
        numbers = range(self._created_keys + 1, load.keys + 1) if self._has_keys else range(0)
        self._count(len(numbers), 0)
        self._created_keys += len(numbers)
        return [Create(load.tick, f"key{number}", "v0") for number in in_slices(numbers)]

    def _use_next_key(self, load: Load, tick: int) -> ClientOperation:
        key = f"key{self._uses % load.keys + 1}"
        self._uses += 1
        if draw_in_python(_KINDS_KEY, self._uses, 0, 0) < load.reads * 2**32:
            return Read(tick, key)
        return Update(tick, key, f"v{self._uses}")
