"""`Scenario`, the parsed, validated and immutable content of a `.conf` file.

The function `_read_fields` lists the steps of parsing. `conf_reader` reads and checks the lines,
and `node_loading` loads the user's node.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import InitVar, dataclass, field
from functools import lru_cache
from itertools import count
from operator import attrgetter
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ringscope.actions.action import Action
from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.param_types import MAX_TICKS
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.peers.python.assumptions import Assumptions
from ringscope.peers.python.constants import ConstantValue
from ringscope.peers.ring import OWN_POSITIONS, ForeignPlacement, Placement
from ringscope.simulation.faults.peers import disturbs_leaving_peer
from ringscope.simulation.faults.registry import validate
from ringscope.simulation.faults.validation import TimelineValidator
from ringscope.simulation.scenario.capabilities import STORE_CAPABILITIES, Capabilities
from ringscope.simulation.scenario.conf_reader import (
    ConfReader,
    NumberedAction,
    find_unreadable_text,
)
from ringscope.simulation.scenario.conf_syntax import (
    MAX_ERRORS,
    ErrorCollector,
    normalize_text,
    unknown_key,
    with_final_newline,
    with_timeline,
    with_value,
)
from ringscope.simulation.scenario.ineffective_lines import IdleWords
from ringscope.simulation.scenario.node_capabilities import node_capabilities
from ringscope.simulation.scenario.node_settings import (
    find_node_and_rules,
    settings_in,
    settings_with,
)
from ringscope.simulation.scenario.rules import NEWEST_RULES
from ringscope.simulation.scenario.settings import (
    RESERVED_SETTINGS,
    SETTINGS,
    ScenarioSettings,
    Setting,
    word_of,
)
from ringscope.simulation.scenario.spelling import respell
from ringscope.simulation.scenario.stored_text import as_saved
from ringscope.support.intake.decoding import read_file
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.recognition import describe_if_code
from ringscope.support.intake.values import suggest
from ringscope.support.testcases import shipped

if TYPE_CHECKING:
    from ringscope.peers.python.loading.code import NodeCode
    from ringscope.peers.python.loading.old_rules import NodeVersions
    from ringscope.simulation.faults.palette import ConfWord
    from ringscope.simulation.scenario.expectations import Expectation
    from ringscope.simulation.scenario.series import SeriesLine
    from ringscope.workloads.declared import DeclaredWorkload

#: The largest file that is read, in bytes.
MAX_FILE = 1_000_000
#: The number of ticks that the course allows for joining, and the tick in which it creates the
#: keys.
SETTLE_TICKS = 50
INSERT_TICK = 100
#: The maximum number of errors, or of notes of one kind, that are listed for one file.
_MAX_LISTED = 20


@dataclass(frozen=True)
class Scenario(ScenarioSettings):
    """A validated scenario: the `text` of a `.conf`, and its parsed settings and timeline.

    The fields are parsed from the text and cannot be set. Use `with_` to get a modified copy.

    Args:
        text: The content of the `.conf`. It is stored in standard spelling, and `NODE: raft`
            becomes `NODE: raft@<hash of the code>`, so that it keeps referring to the same code.
            With a `RULES` line, an example has the version that was released with these rules.
        name: The name of the scenario.
        source: The file name to show in errors. The default is `<name>.conf`.
        default_rules: The version of the simulator to use if the text has no `RULES` line.

    Attributes:
        timeline: The actions of the `AT` lines, sorted by tick.
        lines: The line number of each action in `timeline`.
        series: The lines that stand for many actions, such as `LOAD`. `timeline` has these actions.
        expectations: What the `EXPECT` parts of the text require, in the order of their lines.
        code: The loaded code of `node`, or None for the built-in store.
        constants: The (name, value) pairs that the text sets for constants of that code.
        notes: Warnings for the user, about unclear text and about parts that have no effect.
        idle_words: Just the warnings about parts that have no effect.
        supposed: Assumptions about faults that replace the node's own, or None.

    Raises:
        ScenarioError: The text is invalid. The message lists up to 20 errors.
    """

    text: str
    name: str = "scenario"
    source: InitVar[str | None] = None
    default_rules: InitVar[int] = NEWEST_RULES
    timeline: tuple[Action, ...] = field(default=(), init=False)
    lines: tuple[int, ...] = field(default=(), init=False)
    series: tuple[SeriesLine, ...] = field(default=(), init=False, repr=False, compare=False)
    expectations: tuple[Expectation, ...] = field(default=(), init=False, repr=False, compare=False)
    code: NodeCode | None = field(default=None, init=False, repr=False, compare=False)
    constants: tuple[tuple[str, ConstantValue], ...] = field(default=(), init=False, repr=False)
    notes: tuple[str, ...] = field(default=(), init=False, repr=False, compare=False)
    idle_words: tuple[str, ...] = field(default=(), init=False, repr=False, compare=False)
    supposed: Assumptions | None = field(default=None, init=False, repr=False)
    #: The versions among which the rules choose, if the user has named the node without a digest.
    _versions: NodeVersions | None = field(default=None, init=False, repr=False, compare=False)
    #: The actions that the library's argument `timeline=` has added.
    _appended: frozenset[Action] = field(default=frozenset(), init=False, repr=False, compare=False)

    def __post_init__(self, source: str | None, default_rules: int) -> None:
        if source is None:
            source = f"{self.name}.conf"
        parsed, errors = _parse(self.text, self.name, source, default_rules)
        if errors:
            raise _merge_errors(errors)
        if parsed.node is not None:
            parsed = parsed._with_attributes(text=with_value(parsed.text, "NODE", parsed.node))
        vars(self).update(vars(parsed))  # A frozen class does not allow assignments.

    # --- modified copies -----------------------------------------------------------------------

    def with_(
        self, *, name: str | None = None, timeline: Iterable[Action] | None = None, **values: object
    ) -> Scenario:
        """Return a copy with other settings, as in ``with_(fanout=1)``, or a new name or timeline.

        A setting of None is reset to its default. The text is updated to match. A new timeline also
        removes the expectations. Raises `ScenarioError` for an invalid value, and `TypeError` for
        an unknown setting.
        """
        text = self.text
        known = {key.field: key.name for key in self.settings.values()}
        for field_name, value in values.items():
            if field_name not in known:
                raise _unknown_setting(field_name, known)
            text = with_value(text, known[field_name], None if value is None else word_of(value))
        if timeline is not None:
            text = with_timeline(text, map(str, timeline))
        rules = NEWEST_RULES if "rules" in values else self.rules
        changed = parse_scenario(text, name or self.name, rules=rules)
        if self._versions and "node" not in values:
            changed = changed._with_versions(self._versions, chooses="rules" in values)
        if self._appended:
            changed = changed._with_attributes(_appended=self._appended)
        return changed.supposing(self.supposed) if self.supposed else changed

    def without_expectations(self) -> Scenario:
        """Return the same run without its test, for code that goes on to change the run.

        Each action then has a line of its own.
        """
        if not (self.expectations or self.series):
            return self
        points: dict[str, Any] = {} if self.points is None else {"points": None}
        return self.with_(timeline=self.timeline, **points)

    def supposing(self, assumptions: Assumptions) -> Scenario:
        """Return a copy in which `assumptions` replace the node's own assumptions about faults.

        The text of the scenario stays the same.
        """
        return self._with_attributes(supposed=assumptions)

    def with_actions(self, actions: Iterable[Action], *, _while_leaving: bool = False) -> Scenario:
        """Return a copy with `actions` added to the timeline and appended to the text.

        Actions that contradict earlier ones, such as the restart of a running peer, are left out.
        For speed, the text is not parsed again. So each action must be valid as a line of this
        scenario.

        Faults of a peer after its `LEAVE` are left out too, unless `_while_leaving` is true or this
        scenario has such a fault. The failure search draws them, and most would have no effect.
        """
        text = with_final_newline(normalize_text(self.text))
        first_new_line = text.count("\n") + 1
        candidates = list(map(NumberedAction, self.timeline, self.lines, strict=False))
        candidates += map(NumberedAction, actions, count(first_new_line))
        candidates.sort(key=attrgetter("action.tick"))

        validator = self.validator()
        validator.leaves_at_once = not (_while_leaving or disturbs_leaving_peer(self.timeline))
        kept = []
        for numbered in candidates:
            try:
                validate(validator, numbered.action, numbered.line)
            except ScenarioError:
                continue
            kept.append(numbered)

        # The new lines keep the order of `actions`, and move up where an action was left out.
        added = [numbered for numbered in kept if numbered.line >= first_new_line]
        added.sort(key=attrgetter("line"))
        for line, numbered in enumerate(added, first_new_line):
            numbered.line = line
        text += "".join([f"{numbered.action}\n" for numbered in added])
        return self._with_timeline(kept, text)

    def _with_timeline(self, timeline: Sequence[NumberedAction], text: str) -> Scenario:
        """Return a copy with `timeline`, and with the `text` that its line numbers refer to."""
        return self._with_attributes(
            text=text,
            timeline=tuple([numbered.action for numbered in timeline]),
            lines=tuple([numbered.line for numbered in timeline]),
        )

    def _with_attributes(self, **attributes: object) -> Scenario:
        """Return a copy with other attributes. Nothing is checked, and the text is not adapted."""
        copy = object.__new__(Scenario)  # The constructor would parse the text again.
        vars(copy).update(vars(self), **attributes)
        return copy

    def _with_versions(self, versions: NodeVersions | None, *, chooses: bool = True) -> Scenario:
        """Return a copy whose rules choose among `versions`, now or only when they next change."""
        if versions is None:
            return self
        scenario = self._with_attributes(_versions=versions)
        if chooses and (switched := scenario._find_copy_for_rules(versions)):
            return switched
        return scenario

    def _find_copy_for_rules(self, versions: NodeVersions) -> Scenario | None:
        """Return a copy with the node's version for these rules, or None to keep this version.

        Earlier releases ran their newest version under any rules. So a text may need a later
        version, for example for its operations. The first version that fits the text is used.
        """
        is_newest = self.rules == NEWEST_RULES
        references = [versions.current] if is_newest else versions.since(self.rules)
        for reference in references:
            if reference == self.node:
                break
            try:
                text = with_value(self.text, "NODE", reference)
                reparsed = parse_scenario(text, self.name, rules=self.rules)
            except ScenarioError:
                continue
            # Only the first parse has the notes about spelling.
            first_notes = [note for note in self.notes if note not in self.idle_words]
            notes = tuple(dict.fromkeys([*first_notes, *reparsed.notes]))
            # Attributes that the new parse has not set, such as `supposed`, keep their values.
            switched = self._with_attributes(**vars(reparsed))
            return switched._with_attributes(notes=notes, _versions=versions)
        return None

    # --- what the settings and the node imply --------------------------------------------------

    @property
    def settings(self) -> Mapping[str, Setting]:
        """The allowed settings by name: the built-in ones, and the constants of the node."""
        return settings_with(self.capabilities.constants)

    @property
    def changed_constants(self) -> dict[str, Any]:
        """The node's constants whose values in this scenario differ from its class, by name."""
        return self.capabilities.constants.changes(dict(self.constants))

    def value_of(self, name: str) -> Any:
        """Return the effective value of the setting or node constant `name`, or None if unknown."""
        if constant := self.capabilities.constants.get(name):
            return self.changed_constants.get(name, constant.default)
        return getattr(self, SETTINGS[name].field) if name in SETTINGS else None

    @property
    def max_points(self) -> int:
        """The points for meeting all expectations: the value of `POINTS`, or else 1."""
        return 1 if self.points is None else self.points

    @property
    def placement(self) -> Placement:
        """The parameters that decide where peers and the replicas of keys lie on the ring."""
        if (positions := self.capabilities.positions) is OWN_POSITIONS:
            return Placement(self.replicas, self.virtual_nodes)
        return ForeignPlacement(self.replicas, self.virtual_nodes, positions)

    @property
    def capabilities(self) -> Capabilities:
        """The features that the peers of this scenario support."""
        if self.code is None:
            return STORE_CAPABILITIES
        return node_capabilities(self.code, self.membership, self.rules)

    @property
    def assumptions(self) -> Assumptions:
        """What the peers assume about faults, such as that no message is lost.

        The assumptions that the setting `ALLOW` names are left out.
        """
        declared = self.supposed or self.capabilities.assumptions
        return declared.without(self.allow.split(",")) if self.allow else declared

    @property
    def message_kinds(self) -> Sequence[str] | None:
        """The kinds of messages that can be sent, including membership ones, or None if unknown."""
        capabilities = self.capabilities
        kinds = capabilities.messages
        gossip = capabilities.gossip
        if kinds is None:
            return None
        if self.membership != "NODE":
            gossip = [kind.name for kind in PROTOCOLS[self.membership].kinds]
        return list(dict.fromkeys([*kinds, *gossip]))

    @property
    def workload(self) -> DeclaredWorkload | None:
        """The node's own set of client operations, or None if it uses the key-value operations."""
        return self.capabilities.workload

    def note_settings(self, names: Iterable[str]) -> list[str]:
        """Return a note for each setting in `names` that has no effect, whatever its value is."""
        return self._words.note_settings(names)

    @property
    def _words(self) -> IdleWords:
        return IdleWords(self, self.capabilities, self.code, self.timeline, self.lines)

    # --- the schedule of the course ------------------------------------------------------------

    def start_tick(self, peer: int) -> int:
        """Return the tick in which `peer`, one of the initial peers numbered from 1, starts."""
        return (peer - 1) // self.starts_per_tick

    @property
    def first_client_tick(self) -> int:
        """The first tick in which the peers accept client operations."""
        delay = self.capabilities.store_delay
        return 0 if delay is None else self.start_tick(self.peers) + delay

    @property
    def schedule_delay(self) -> int:
        """The ticks by which the course's schedule is delayed, to let a large group join first."""
        return max(0, self.start_tick(self.peers) + SETTLE_TICKS + 1 - INSERT_TICK)

    @property
    def has_course_schedule(self) -> bool:
        """Whether `CRUD_TEST`, `SINGLE_FAILURE` or `DROP_MSG` enables one of the course's tests."""
        return self.crud_test is not None or self.single_failure is not None or self.drop_messages

    # --- checks --------------------------------------------------------------------------------

    @property
    def _node_failed_to_load(self) -> bool:
        return self.node is not None and self.code is None

    def validator(self) -> TimelineValidator:
        """Return a new validator for this scenario's actions, in the state before the first one."""
        fails = self.single_failure is not None or self.crud_test in ("READ", "UPDATE")
        validator = TimelineValidator(self.peers, self.start_tick, fails or self.node is not None)
        validator.may_crash = self.node is not None
        if not self._node_failed_to_load:  # A failure to load the node has already been reported.
            validator.message_kinds = self.message_kinds
            validator.has_steps = self.capabilities.has_steps
        return validator

    def check_code(self) -> None:
        """Raise `ScenarioError` if the scenario needs code that the user's node does not have.

        For example, a student's C++ may lack the membership protocol. Parsing does not check this,
        because a setting that is overridden afterwards may fix it.
        """
        if missing := self.capabilities.missing_code:
            raise ScenarioError(missing)


def _unknown_setting(name: str, known: Collection[str]) -> TypeError:
    from ringscope.support.tracebacks import brief

    advice = f"the settings are {', '.join(known)}"
    if name.lower() in known:
        advice = f"write {name.lower()}"
    return brief(TypeError(f"a scenario has no setting {name}; {advice}"))


# --- the steps of parsing -------------------------------------------------------------------------
# A draft is a scenario of which only some fields have been read. Each step returns a copy with more
# fields, and adds its errors to `complaints`.


def _parse(
    text: str, name: str, source: str, default_rules: int
) -> tuple[Scenario, list[ScenarioError]]:
    """Return the scenario of `text`, and its errors sorted by line. With errors, it is a draft."""
    complaints = ErrorCollector(source, keep=True)
    blank = object.__new__(Scenario)  # All its fields have their defaults.
    draft = blank._with_attributes(text=text, name=name, rules=default_rules)
    draft = _read_fields(draft, complaints)
    assumed = [note for _, note in sorted(complaints.notes.items())]
    draft = draft._with_attributes(notes=(*assumed[:_MAX_LISTED], *draft.idle_words[:_MAX_LISTED]))

    # Without a RULES line, nothing shows which release the text was written for.
    if (versions := draft._versions) and _has_older_rules(text):
        if complaints.errors:  # Correcting the spelling may have dropped a wrong line.
            draft = draft._with_attributes(text=text)
        if switched := draft._find_copy_for_rules(versions):
            return switched, []
    if complaints.errors and (message := describe_if_code(text)):
        return draft, [ScenarioError(message).with_location(source)]
    if complaints.errors and "$" in text:
        from ringscope.simulation.scenario.template import read_template

        # The other errors may only be a result of the missing numbers.
        if unfilled := read_template(text).list_errors(source):
            return draft, unfilled
    # Errors without a line come last.
    return draft, sorted(complaints.errors, key=lambda error: error.line or MAX_FILE)


def _read_fields(draft: Scenario, complaints: ErrorCollector) -> Scenario:
    """Return `draft` with all fields that can be read from its text, except for `notes`."""
    if problem := find_unreadable_text(draft.text):
        complaints.add(ScenarioError(problem))
        return draft
    with suppress(ScenarioError):  # `complaints` raises this after `MAX_ERRORS` errors.
        settings = settings_in(draft.text, draft.rules)
        draft = draft._with_attributes(text=respell(draft.text, complaints, settings))
        conf = ConfReader(draft.text, settings, complaints)
        if "peers" not in conf.values:
            conf.report_errors_without_peers()
            return draft
        draft = _read_settings(draft, conf)
        draft = _read_node(draft, conf, complaints)
        if draft._node_failed_to_load:  # Its constants and its operations are unknown.
            _check_relations(draft, conf)
            return draft
        draft = _read_constants(draft, conf, complaints)
        has_assumptions = draft.code and draft.capabilities.assumptions.declared
        if has_assumptions and "starts_per_tick" not in conf.lines:
            # Otherwise what the first peers send in `start` would be lost on the last ones.
            draft = draft._with_attributes(starts_per_tick=max(draft.starts_per_tick, draft.peers))
        if draft.code and draft.code.notes:
            complaints.note("; ".join(draft.code.notes))
        _check_relations(draft, conf)
        draft = _read_timeline(draft, conf, complaints)
    return draft


def _read_settings(draft: Scenario, conf: ConfReader) -> Scenario:
    """Add the built-in settings of the text, and the defaults that depend on them."""
    if "replicas" in conf.values:  # Quorums default to a majority of the replicas.
        majority = conf.values["replicas"] // 2 + 1
        draft = draft._with_attributes(read_quorum=majority, write_quorum=majority)
    draft = draft._with_attributes(**conf.values)
    if "ticks" not in conf.lines:
        return draft._with_attributes(ticks=draft.ticks + draft.schedule_delay)
    if "ticks" in conf.invalid_fields:  # With the maximum, no action is reported as too late.
        return draft._with_attributes(ticks=MAX_TICKS)
    return draft


def _read_node(draft: Scenario, conf: ConfReader, complaints: ErrorCollector) -> Scenario:
    """Add the user's node, if there is one, and its defaults for the settings."""
    with complaints.at_line(conf.lines.get("node") or conf.lines.get("membership", 0)):
        if draft.node is not None:
            # This imports all code for nodes.
            from ringscope.simulation.scenario.node_loading import load_node

            loaded = load_node(draft, conf, is_course_test=draft.has_course_schedule)
            draft = draft._with_attributes(**loaded)
        elif draft.membership == "NODE":
            raise ScenarioError("MEMBERSHIP: NODE needs a node; add a line such as NODE: gossip")
    for name, value in draft.capabilities.default_settings:
        field_name = SETTINGS[name].field
        if field_name not in conf.lines:
            draft = draft._with_attributes(**{field_name: value})
    return draft


def _read_constants(draft: Scenario, conf: ConfReader, complaints: ErrorCollector) -> Scenario:
    """Add the values that the text gives to the constants of the node's class.

    If a changed constant is also a built-in setting, such as `T_FAIL`, that setting changes too.
    The class's default is not copied, because a node must not choose the deadlines that it is
    checked against.
    """
    values = conf.values_by_name
    constants = draft.capabilities.constants
    # These names may be constants of another version of the node.
    for name in sorted(values.keys() - constants.keys() - SETTINGS.keys()):
        complaints.add(unknown_key(name, draft.settings), conf.lines[name.lower()])
    given = {name: values[name] for name in sorted(values.keys() & constants.keys())}
    if not given:
        return draft
    try:
        changed = constants.changes(given)
    except ValueError as error:
        complaints.add(ScenarioError(f"with these values, {error}"), conf.last_line_of(given))
        return draft
    changed_settings = {}
    for name in changed.keys() & constants.keys() & RESERVED_SETTINGS.keys():
        # A formula in the class may give a fraction, which the setting rejects.
        with suppress(ScenarioError):
            changed_settings[SETTINGS[name].field] = SETTINGS[name].read(word_of(changed[name]))
    return draft._with_attributes(constants=tuple(given.items()), **changed_settings)


def _check_relations(draft: Scenario, conf: ConfReader) -> None:
    """Report the settings that are valid on their own, but do not fit together."""
    if conf.invalid_fields & {"t_fail", "t_cleanup", "replicas"}:
        return  # The checks would blame the default that stands in for that value.
    constants = draft.capabilities.constants
    # A node may set T_CLEANUP equal to T_FAIL, for example to show why the cleanup is needed.
    if "T_CLEANUP" not in constants or draft.value_of("T_CLEANUP") < draft.value_of("T_FAIL"):
        conf.check_timeouts(draft)
    conf.check_quorums(draft, constants)
    conf.check_virtual_nodes(draft)
    if draft.schedule_delay and draft.has_course_schedule:
        conf.check_test_begins(draft, INSERT_TICK + draft.schedule_delay)


def _read_timeline(draft: Scenario, conf: ConfReader, complaints: ErrorCollector) -> Scenario:
    """Add the actions, the expectations, and the warnings about parts that have no effect."""
    timeline = conf.read_timeline(draft.validator, draft, draft.workload)
    draft = draft._with_timeline(timeline, draft.text)._with_attributes(series=tuple(conf.series))
    if conf.expectations and not complaints.errors:  # An invalid line may be the one with the key.
        conf.check_expectations(None if draft.crud_test else draft.timeline)
    given = [entry.key for entry in conf.entries if entry.key]
    notes = draft._words.note_all(given)
    if draft.points is not None and not conf.expectations:
        notes.append("sets POINTS, which has no effect without EXPECT")
    expectations = sorted(conf.expectations, key=attrgetter("line"))
    return draft._with_attributes(expectations=tuple(expectations), idle_words=tuple(notes))


def _has_older_rules(text: str) -> bool:
    _, rules = find_node_and_rules(text, NEWEST_RULES)
    return rules < NEWEST_RULES


def _merge_errors(errors: Sequence[ScenarioError]) -> ScenarioError:
    """Return the first error, after changing its message to list the other errors too."""
    lines = list(map(str, errors[:_MAX_LISTED]))
    if more := len(errors[_MAX_LISTED:]):
        lines.append(f"and {'at least ' if len(errors) == MAX_ERRORS else ''}{more} more")
    errors[0].args = ("\n".join(lines),)
    return errors[0]


# --- entry points ---------------------------------------------------------------------------------


def check_is_scenario(given: object) -> None:
    """Raise `TypeError` if a user has passed something else, such as a name, for a `Scenario`."""
    if not isinstance(given, Scenario):
        from ringscope.support.tracebacks import brief

        found = type(given).__name__
        raise brief(TypeError(f"expected a Scenario, found {found}; pass the result of rs.load"))


def parse_scenario(
    text: str, name: str, source: str | None = None, rules: int = NEWEST_RULES
) -> Scenario:
    """Parse the text of a `.conf`, and raise `ScenarioError` if it is invalid.

    `source` is the file name to show in errors, and `rules` applies if the text has no `RULES`
    line. Recent results are cached, because a run and its checks parse the same text.
    """
    return cached_scenario(text, name, f"{name}.conf" if source is None else source, rules)


#: Always pass all arguments by position, because the cache treats other forms as different keys.
cached_scenario = lru_cache(maxsize=8)(Scenario)


def find_errors(text: str, name: str) -> list[ScenarioError]:
    """Return the errors in the text of a `.conf`, up to `MAX_ERRORS`, instead of raising them."""
    _, errors = _parse(text, name, f"{name}.conf", NEWEST_RULES)
    return errors


def conf_words() -> list[ConfWord]:
    """Return the built-in settings and other words of a `.conf`, each with an explanation."""
    from ringscope.simulation.faults.palette import ConfWord, timeline_words
    from ringscope.simulation.scenario.expectation_words import expectation_words, series_words

    keys = [ConfWord(k.name, "key", f"{k.name}: {k.example}", k.meaning) for k in SETTINGS.values()]
    timeline = [word for word in timeline_words() if word.word not in SETTINGS]
    return [*keys, *timeline, *series_words(), *expectation_words()]


def load_scenario(path: Path | str) -> Scenario:
    """Parse the `.conf` file at `path`. The file name without its suffix names the scenario.

    Raises `ScenarioError` if the file cannot be read or is invalid.
    """
    path = Path(path)
    return parse_scenario(read_conf(path), path.stem, path.name or str(path))


def read_conf(path: Path) -> str:
    """Return the text of a `.conf` file, or raise `ScenarioError` if it cannot be read."""
    source = path.name or str(path)
    try:
        # Recordings contain this text, so it must not depend on the line ends of the system that
        # saved it.
        text = read_file(path, MAX_FILE).log_notes(source).replace("\r\n", "\n")
        return as_saved(text).log_notes(source)
    except IntakeError as error:
        raise ScenarioError(f"{source}: {error}") from None
    except FileNotFoundError:
        raise _missing(path) from None
    except (OSError, ValueError) as error:
        if os.path.isdir(path):  # Windows only reports that access is denied.
            raise ScenarioError(
                f"{path}: is a directory, and does not contain MP1Node.cpp; to run a scenario "
                "from this directory, specify its .conf file"
            ) from None
        reason = getattr(error, "strerror", None) or str(error)
        raise ScenarioError(
            f"{path}: cannot be read ({reason}); specify a readable .conf file"
        ) from None


def _missing(path: Path) -> ScenarioError:
    files = sorted(path.parent.glob("*.[cC][oO][nN][fF]*")) if path.name else []
    known = {name: name for name in shipped()}
    known.update({file.name.split(".")[0]: str(file) for file in files})
    close = suggest(path.name.split(".")[0], known)
    advice = f"did you mean {known[close]}?" if close else "check the path"
    return ScenarioError(f"{path}: does not exist; {advice}")
