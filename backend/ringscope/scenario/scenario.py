"""A scenario: the content of a `.conf`, validated once and frozen."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import InitVar, dataclass, field, fields
from functools import lru_cache
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ringscope.actions.action import Action
from ringscope.actions.line_parser import ScenarioError, Token
from ringscope.actions.operations import ClientOperation, Delete, Read
from ringscope.actions.param_types import MAX_TICKS
from ringscope.faults.registry import check_verbs, parse_line, parse_tokens, split_tick, validate
from ringscope.faults.validation import TimelineValidator
from ringscope.intake import IntakeError, read_file
from ringscope.intake.recognition import code_in
from ringscope.intake.values import shown, suggest
from ringscope.nodes.assumptions import Assumptions
from ringscope.nodes.constants import ConstantValue
from ringscope.protocol.membership.registry import PROTOCOLS
from ringscope.protocol.ring import OWN_POSITIONS, ForeignPlacement, Placement
from ringscope.scenario.capabilities import (
    STORE_CAPABILITIES,
    Capabilities,
    features_under,
    node_capabilities,
)
from ringscope.scenario.conf_syntax import (
    MAX_ERRORS,
    ConfEntry,
    ErrorCollector,
    normalize_text,
    parse_entries,
    unknown_key,
    with_final_newline,
    with_timeline,
    with_value,
)
from ringscope.scenario.idle_words import IdleWords, is_level
from ringscope.scenario.node_settings import settings_in, settings_with
from ringscope.scenario.rules import NEWEST_RULES
from ringscope.scenario.settings import (
    MAX_NODE_PEERS,
    MAX_PEERS,
    MAX_POSITIONS,
    SETTINGS,
    ScenarioSettings,
    Setting,
    word_of,
)
from ringscope.scenario.spelling import respell
from ringscope.scenario.stored_text import as_saved
from ringscope.testcases import shipped

if TYPE_CHECKING:
    from ringscope.faults.palette import ConfWord
    from ringscope.nodes.loading.code import NodeCode
    from ringscope.workloads.declared import DeclaredWorkload

#: The largest file that is read, in bytes.
MAX_FILE = 1_000_000
#: Ticks that the course allows for joining, and the tick in which it creates the keys.
SETTLE_TICKS = 50
INSERT_TICK = 100
#: Mistakes, or notes, of one file that are listed.
_LISTED = 20


@dataclass(frozen=True)
class Scenario(ScenarioSettings):
    """One validated scenario: the `text` of a `.conf`, and its content.

    It is created from its text only, so that both always agree; to vary it, see `with_`.
    text: afterwards in the plain spelling.
    notes: what was assumed in reading it, and then the notes on its `idle_words`.
    lines: by action of the `timeline`, its line in the text.
    code: of its `node`.  A `NODE` without a digest gets one in `text`, so that it stays that code.
    constants: the values that its lines give to constants of that code, by name.
    source: name of the text in errors, `<name>.conf` if None.
    default_rules: those of a text without `RULES`.
    supposed: assumptions in place of the declared ones, for a trial; see `supposing`.
    Raises `ScenarioError`: for each mistake file, line, what was expected and what to do.
    """

    text: str
    name: str = "scenario"
    source: InitVar[str | None] = None
    default_rules: InitVar[int] = NEWEST_RULES
    timeline: tuple[Action, ...] = field(default=(), init=False)
    lines: tuple[int, ...] = field(default=(), init=False)
    code: NodeCode | None = field(default=None, init=False, repr=False, compare=False)
    constants: tuple[tuple[str, ConstantValue], ...] = field(default=(), init=False, repr=False)
    notes: tuple[str, ...] = field(default=(), init=False, repr=False, compare=False)
    idle_words: tuple[str, ...] = field(default=(), init=False, repr=False, compare=False)
    supposed: Assumptions | None = field(default=None, init=False, repr=False)

    def __post_init__(self, source: str | None, default_rules: int) -> None:
        vars(self)["rules"] = default_rules
        if errors := self._errors(f"{self.name}.conf" if source is None else source):
            raise _as_one(errors)
        if self.node is not None:
            vars(self)["text"] = with_value(self.text, "NODE", self.node)

    def with_(
        self, *, name: str | None = None, timeline: Iterable[Action] | None = None, **values: object
    ) -> Scenario:
        """Return the scenario with other `values`, such as `fanout=1`; None: the default.

        Its text changes accordingly.  Raises `ScenarioError` for a value that no `.conf` could
        have.
        """
        text, known = self.text, {key.field: key.name for key in self.settings.values()}
        for field_name, value in values.items():
            if field_name not in known:
                meant = field_name.lower()
                advice = f"write {meant}" if meant in known else f"it has {', '.join(known)}"
                raise TypeError(f"a scenario has no {field_name}; {advice}")
            text = with_value(text, known[field_name], None if value is None else word_of(value))
        if timeline is not None:
            text = with_timeline(text, map(str, timeline))
        rules = NEWEST_RULES if "rules" in values else self.rules
        changed = parse_scenario(text, name or self.name, rules=rules)
        return changed.supposing(self.supposed) if self.supposed else changed

    def supposing(self, assumptions: Assumptions) -> Scenario:
        """Return the scenario as if its peers declared these `assumptions`; its text lacks them."""
        scenario = object.__new__(Scenario)
        vars(scenario).update(vars(self), supposed=assumptions)
        return scenario

    def with_actions(self, actions: Iterable[Action]) -> Scenario:
        """Return the scenario with these actions added after its lines.

        Actions that contradict earlier ones, such as a restart of a running peer, are left out.
        The text is not parsed again, which is fast for many variants, so each action must be one
        that a line of this scenario could have.
        """
        text = with_final_newline(normalize_text(self.text))
        first = text.count("\n") + 1
        placed = [*zip(self.timeline, self.lines, strict=True)]
        placed += ((action, line) for line, action in enumerate(actions, first))
        cluster, fitting = self.validator(), []
        for action, line in sorted(placed, key=lambda pair: pair[0].tick):
            try:
                validate(cluster, action, line)
            except ScenarioError:
                continue
            fitting.append((action, line))
        added = sorted((line, action) for action, line in fitting if line >= first)
        numbers = {line: number for number, (line, _) in enumerate(added, first)}
        scenario = object.__new__(Scenario)
        vars(scenario).update(
            vars(self),
            text=text + "".join(f"{action}\n" for _, action in added),
            timeline=tuple(action for action, _ in fitting),
            lines=tuple(numbers.get(line, line) for _, line in fitting),
        )
        return scenario

    @property
    def settings(self) -> Mapping[str, Setting]:
        """All settings that it may have, by name: Ringscope's, and the constants of its node."""
        return settings_with(self.capabilities.constants)

    @property
    def changed_constants(self) -> dict[str, Any]:
        """The values that its peers have instead of those of their class, by name."""
        return self.capabilities.constants.changes(dict(self.constants))

    def value_of(self, name: str) -> Any:
        """Return the value that its peers have for a setting; None if there is no such setting."""
        if constant := self.capabilities.constants.get(name):
            return self.changed_constants.get(name, constant.default)
        return getattr(self, SETTINGS[name].field) if name in SETTINGS else None

    @property
    def placement(self) -> Placement:
        """Where the ring puts copies."""
        if (positions := self.capabilities.positions) is OWN_POSITIONS:
            return Placement(self.replicas, self.virtual_nodes)
        return ForeignPlacement(self.replicas, self.virtual_nodes, positions)

    @property
    def capabilities(self) -> Capabilities:
        """What its peers offer."""
        if self.code is None:
            return STORE_CAPABILITIES
        return node_capabilities(self.code, self.membership, self.rules)

    @property
    def assumptions(self) -> Assumptions:
        """What its peers assume, without what `ALLOW` drops."""
        declared = self.supposed or self.capabilities.assumptions
        return declared.without(self.allow.split(",")) if self.allow else declared

    @property
    def message_kinds(self) -> Sequence[str] | None:
        """The kinds of the messages of its peers and their membership protocol; None: any."""
        own, gossip = self.capabilities.messages, self.capabilities.gossip
        if own is None or self.membership == "NODE":
            return own if own is None else [*dict.fromkeys([*own, *gossip])]
        return [*dict.fromkeys([*own, *(one.name for one in PROTOCOLS[self.membership].kinds)])]

    @property
    def workload(self) -> DeclaredWorkload | None:
        """What the clients of its node ask; None: the operations of the store."""
        return self.capabilities.workload

    def note_settings(self, names: Iterable[str]) -> list[str]:
        """Return a note for each of these settings that is not read, whatever its value."""
        return self._words.note_settings(names)

    @property
    def _words(self) -> IdleWords:
        return IdleWords(self, self.capabilities, self.code, self.timeline, self.lines)

    # --- the schedule of the course ------------------------------------------------------------

    def start_tick(self, peer: int) -> int:
        """Return when one of the first peers (numbered from 1) starts."""
        return (peer - 1) // self.starts_per_tick

    @property
    def first_client_tick(self) -> int:
        """The first tick in which its peers take operations."""
        delay = self.capabilities.store_delay
        return 0 if delay is None else self.start_tick(self.peers) + delay

    @property
    def schedule_delay(self) -> int:
        """By how many ticks the course's schedule is moved, so that a large group has settled."""
        return max(0, self.start_tick(self.peers) + SETTLE_TICKS + 1 - INSERT_TICK)

    @property
    def has_course_schedule(self) -> bool:
        """Whether the course's driver or failure injector does anything."""
        return self.crud_test is not None or self.single_failure is not None or self.drop_messages

    @property
    def _lacks_its_node(self) -> bool:
        """Whether it names a node that could not be loaded."""
        return self.node is not None and self.code is None

    def validator(self) -> TimelineValidator:
        """Return what is known of the cluster before the first line of the timeline."""
        fails = self.single_failure is not None or self.crud_test in ("READ", "UPDATE")
        validator = TimelineValidator(self.peers, self.start_tick, fails or self.node is not None)
        if not self._lacks_its_node:  # a node that could not be loaded has had its error
            validator.message_kinds = self.message_kinds
            validator.has_steps = self.capabilities.has_steps
        return validator

    # Names of release 0.6.
    extended, expected = with_actions, validator
    delay, has_schedule = schedule_delay, has_course_schedule

    def check_code(self) -> None:
        """Raise `ScenarioError` if its peers lack code that it would call.

        Parsing does not, since a setting that is changed afterwards may be the cure.
        """
        if missing := self.capabilities.missing_code:
            raise ScenarioError(missing)

    # --- reading -------------------------------------------------------------------------------

    def _errors(self, source: str) -> list[ScenarioError]:
        """Read the text, and return its mistakes in the order of their lines."""
        complaints, typed = ErrorCollector(source, keep=True), self.text
        with suppress(ScenarioError):  # one too many
            self._read(complaints)
        assumed = [note for _, note in sorted(complaints.notes.items())]
        vars(self)["notes"] = (*assumed[:_LISTED], *self.idle_words[:_LISTED])
        if complaints.errors and (what := code_in(typed)):
            return [ScenarioError(what).with_location(source)]
        return sorted(complaints.errors, key=lambda error: error.line or MAX_FILE)

    def _read(self, complaints: ErrorCollector) -> None:
        """Set all fields from the text."""
        text = self.text
        if "\0" in text:
            return complaints.add(
                ScenarioError("is not plain text; save it as plain text in UTF-8")
            )
        if not text.removeprefix("\ufeff").strip():
            return complaints.add(
                ScenarioError("is empty; it needs at least a line such as MAX_NNB: 10")
            )
        settings = settings_in(text, self.rules)
        text = vars(self)["text"] = respell(text, complaints, settings)
        found = list(parse_entries(text, complaints, settings))
        values: dict[str, Any] = {}
        lines: dict[str, int] = {}
        for entry in found:
            if entry.key is not None:
                key = settings[entry.key]
                lines[key.field] = entry.line
                with complaints.at_line(entry.line):
                    values[key.field] = key.read(entry.value)
        said = {name: values[key.field] for name, key in settings.items() if key.field in values}
        values = {SETTINGS[name].field: one for name, one in said.items() if name in SETTINGS}
        if "peers" not in lines and not any("MAX_NNB" in one.keys for one in complaints.errors):
            advice = "add a line such as MAX_NNB: 10"
            if values.get("node", "").isdecimal():
                advice = f"NODE names a program; did you mean MAX_NNB: {values['node']}?"
            complaints.add(ScenarioError(f"MAX_NNB is missing; {advice}"))
        if "peers" not in values:
            for entry in found:  # as far as a line can be checked on its own
                with complaints.at_line(entry.line):
                    if entry.key is None and "node" not in lines:
                        parse_line(entry.value, MAX_PEERS)
            return None
        if "replicas" in values:  # without a line of their own quorums are a majority
            majority = values["replicas"] // 2 + 1
            values = {"read_quorum": majority, "write_quorum": majority} | values
        vars(self).update(values)
        if "ticks" in lines:  # after a mistake in it, no line is too late
            vars(self)["ticks"] = values.get("ticks", MAX_TICKS)
        else:
            vars(self)["ticks"] = self.ticks + self.schedule_delay
        with complaints.at_line(lines.get("node") or lines.get("membership", 0)):
            vars(self).update(_node_settings(self, "membership" in values, found))
        for name, value in self.capabilities.default_settings:
            if SETTINGS[name].field not in lines:
                vars(self)[SETTINGS[name].field] = value
        if not self._lacks_its_node:
            self._set_constants(said, lines, complaints)
        if self.capabilities.assumptions.declared and "starts_per_tick" not in lines:
            # Otherwise what the first peers send in `start` would be lost on the last ones.
            vars(self)["starts_per_tick"] = max(self.starts_per_tick, self.peers)
        if self.code and self.code.notes:
            complaints.note("; ".join(self.code.notes))
        if {"t_fail", "t_cleanup", "replicas"} & {*lines} <= {*values}:  # no default is blamed
            _check_relations(self, lines, complaints)
        if self._lacks_its_node:  # only the node knows its operations
            return None
        placed = _timeline([entry for entry in found if entry.key is None], self, complaints)
        vars(self)["timeline"] = tuple(action for action, _ in placed)
        vars(self)["lines"] = tuple(line for _, line in placed)
        _note_similar_keys(placed, complaints)
        given = [entry.key for entry in found if entry.key]
        vars(self)["idle_words"] = tuple(self._words.note_all(given, complaints.notes))
        return None

    def _set_constants(
        self, said: Mapping[str, Any], lines: Mapping[str, int], complaints: ErrorCollector
    ) -> None:
        """Take the values for the node's constants; Ringscope's namesakes follow what they change.

        A value that only the class has is not taken: no node is to set its own deadlines.
        """
        own = self.capabilities.constants
        for name in sorted(said.keys() - own.keys() - SETTINGS.keys()):  # as of another version
            complaints.add(unknown_key(name, self.settings), lines[name.lower()])
        if not (given := sorted(said.keys() & own.keys())):
            return
        vars(self)["constants"] = tuple((name, said[name]) for name in given)
        try:
            changed = self.changed_constants
        except ValueError as error:
            vars(self)["constants"] = ()
            complaints.add(ScenarioError(f"with these values, {error}"), _last(lines, given))
            return
        for name in changed.keys() & own.keys() & SETTINGS.keys():
            with suppress(ScenarioError):  # the formula of a class may give a fraction
                vars(self)[SETTINGS[name].field] = SETTINGS[name].read(word_of(changed[name]))


def _last(lines: Mapping[str, int], names: Iterable[str]) -> int:
    """Return the last line of these settings."""
    return max(lines.get(name.lower(), 0) for name in names)


def parse_scenario(
    text: str, name: str, source: str | None = None, rules: int = NEWEST_RULES
) -> Scenario:
    """Return the scenario of the text of a `.conf`; see `Scenario`.

    rules: those of a text that names none.  The last scenarios are cached: a run and its judges
    parse the same text.
    """
    return cached_scenario(text, name, f"{name}.conf" if source is None else source, rules)


#: Gets all arguments in one form, since the cache would tell a default from the same value.
cached_scenario = lru_cache(maxsize=8)(Scenario)


def find_errors(text: str, name: str) -> list[ScenarioError]:
    """Return everything that is wrong with the text of a `.conf`."""
    scenario = object.__new__(Scenario)
    vars(scenario).update({one.name: one.default for one in fields(Scenario)}, text=text, name=name)
    return scenario._errors(f"{name}.conf")


def _as_one(errors: Sequence[ScenarioError]) -> ScenarioError:
    """Return the first error, with the others in its message."""
    lines = [*map(str, errors[:_LISTED])]
    if more := len(errors[_LISTED:]):
        lines.append(f"and {'at least ' if len(errors) == MAX_ERRORS else ''}{more} more")
    errors[0].args = ("\n".join(lines),)
    return errors[0]


def conf_words() -> list[ConfWord]:
    """Return every key, verb and keyword of a `.conf`, explained."""
    from ringscope.faults.palette import ConfWord, timeline_words

    keys = [ConfWord(k.name, "key", f"{k.name}: {k.example}", k.meaning) for k in SETTINGS.values()]
    return [*keys, *(word for word in timeline_words() if word.word not in SETTINGS)]


def load_scenario(path: Path | str) -> Scenario:
    """Parse the `.conf` at `path`; its stem becomes the scenario's name.

    Raises `ScenarioError` for a file that cannot be read, and for every error in it.
    """
    path = Path(path)
    return parse_scenario(read_conf(path), path.stem, path.name or str(path))


def read_conf(path: Path) -> str:
    """Return the text of a `.conf`; raises `ScenarioError` if it cannot be read."""
    source = path.name or str(path)
    try:
        # Recordings contain the text, and are the same whichever system has saved it.
        text = read_file(path, MAX_FILE).reported(source).replace("\r\n", "\n")
        return as_saved(text).reported(source)
    except IntakeError as error:
        raise ScenarioError(f"{source}: {error}") from None
    except FileNotFoundError:
        raise _missing(path) from None
    except (OSError, ValueError) as error:
        if os.path.isdir(path):  # Windows reports only that access is denied
            raise ScenarioError(
                f"{path}: is a directory without MP1Node.cpp; name a .conf file in it"
            ) from None
        reason = getattr(error, "strerror", None) or str(error)
        raise ScenarioError(f"{path}: cannot be read ({reason}); name a readable .conf") from None


def _missing(path: Path) -> ScenarioError:
    files = sorted(path.parent.glob("*.[cC][oO][nN][fF]*")) if path.name else []
    known = {name: name for name in shipped()} | {f.name.split(".")[0]: str(f) for f in files}
    close = suggest(path.name.split(".")[0], known)
    advice = f"did you mean {known[close]}?" if close else "check the path"
    return ScenarioError(f"{path}: does not exist; {advice}")


def code_for(code: NodeCode, entries: Iterable[ConfEntry]) -> NodeCode:
    """Return `code`; for a `.conf` with only the store's operations, its version that took them."""
    if code.workload is None:
        return code
    own, is_for_store = {*code.workload.operations} - {"read"}, False
    for entry in entries:
        verb, first = [*entry.value.lower().partition("#")[0].split(), *[""] * 4][2:4]
        if entry.key is None and verb in own:
            return code
        has_key = verb in ("create", "read", "update", "delete") and first not in ("", "via")
        is_for_store |= entry.key == "CRUD_TEST" or (entry.key is None and has_key)
    from ringscope.nodes.loading.files import before_workloads

    return before_workloads(code) if is_for_store else code


def _node_settings(
    scenario: Scenario, names_membership: bool, entries: Sequence[ConfEntry]
) -> dict[str, object]:
    """Return the code of the scenario's node, and the membership that it needs."""
    if scenario.node is None:
        if scenario.membership == "NODE":
            raise ScenarioError("MEMBERSHIP: NODE needs a node; add a line such as NODE: gossip")
        return {}
    from ringscope.nodes.loading.files import find_node

    code, membership = find_node(scenario.node), scenario.membership
    if "@" not in scenario.node:
        code = code_for(code, entries)
    if not (names_membership or node_capabilities(code, membership, scenario.rules).needs_protocol):
        membership = "NODE"
    if code.workload:
        check_verbs(code.workload, needs_kill=not code.assumptions.power_cuts)
    offered = node_capabilities(code, membership, scenario.rules)
    keeps_members = features_under(code, scenario.rules).keeps_members
    if keeps_members and membership != "NODE" and not offered.may_borrow_lists:
        keeps = offered.words.keeps_members
        raise ScenarioError(f"{code.name} {keeps} itself, so it takes no MEMBERSHIP")
    if scenario.has_course_schedule and not offered.has_course_points:
        raise ScenarioError(
            f"the course's scenarios and points do not apply to {code.name}, which has its own "
            "pace; play its file alone, or with a scenario of AT lines"
        )
    fixed = dict(offered.fixed_settings)
    if any(getattr(scenario, SETTINGS[key].field) != value for key, value in fixed.items()):
        raise ScenarioError(f"{code.name} has the course's ring; remove {' and '.join(fixed)}")
    if scenario.store != Scenario.store:
        raise ScenarioError(f"{code.name} takes the place of the store; remove the line STORE")
    if scenario.peers > MAX_NODE_PEERS:
        raise ScenarioError(f"at most {MAX_NODE_PEERS} peers can run a node; lower MAX_NNB")
    return {"code": code, "node": code.reference, "membership": membership}


def _check_relations(scenario: Scenario, lines: dict[str, int], complaints: ErrorCollector) -> None:
    offered, value_of = scenario.capabilities, scenario.value_of
    # A node may do without a period of cleanup, which shows what that is for.
    is_its_own = "T_CLEANUP" in offered.constants and value_of("T_CLEANUP") >= value_of("T_FAIL")
    if scenario.t_cleanup <= scenario.t_fail and not is_its_own:
        at_line = _last(lines, ("T_FAIL", "T_CLEANUP"))
        complaints.add(
            ScenarioError(
                f"T_CLEANUP must be more than T_FAIL, found {scenario.t_cleanup} and "
                f"{scenario.t_fail}; write for example T_CLEANUP: {2 * scenario.t_fail}"
            ),
            at_line,
        )
    for key, quorum in (
        ("READ_QUORUM", scenario.read_quorum),
        ("WRITE_QUORUM", scenario.write_quorum),
    ):
        if quorum > scenario.replicas and key not in offered.constants:
            at_line = _last(lines, ("REPLICAS", key))
            complaints.add(
                ScenarioError(
                    f"{key} must be at most REPLICAS, found {quorum} and {scenario.replicas}; "
                    f"write for example {key}: {scenario.replicas // 2 + 1}"
                ),
                at_line,
            )

    most = max(1, MAX_POSITIONS // scenario.peers)
    if scenario.virtual_nodes > most:
        complaints.add(
            ScenarioError(
                f"VIRTUAL_NODES must be at most {most} for {scenario.peers} peers, found "
                f"{scenario.virtual_nodes}; a ring has at most {MAX_POSITIONS} positions"
            ),
            lines.get("virtual_nodes", 0),
        )

    first = INSERT_TICK + scenario.schedule_delay
    if scenario.schedule_delay and scenario.has_course_schedule and scenario.ticks <= first:
        complaints.add(
            ScenarioError(
                f"TICKS must be more than {first}, found {scenario.ticks}: only then have "
                f"{scenario.peers} peers settled and the course's schedule begins; leave it out "
                "or let more peers start at once, as in STARTS_PER_TICK: 100"
            ),
            lines.get("ticks", 0),
        )


def _note_similar_keys(placed: Sequence[tuple[Action, int]], complaints: ErrorCollector) -> None:
    """Name each key that is never created, and may be a mistyped one or half of one."""

    def letters(key: str) -> str:
        return re.sub(r"^key=|[\W_]", "", key.casefold()) or key

    operations = (action for action, _ in placed if isinstance(action, ClientOperation))
    created = [one.key for one in operations if one.stores and not one.needs_key]
    exact, similar = set(created), {letters(key): key for key in created}
    for action, line in placed:
        key = vars(action).get("key")
        if key and key not in exact and (other := similar.get(letters(key))):
            complaints.note(f"the key {shown(key)} is never created; {shown(other)} is", line)
        elif key not in exact and isinstance(action, Read | Delete) and _may_be_key(action.value):
            complaints.note(
                f'the key is {shown(action.key)}; write one with blanks as "my key"', line
            )


def _may_be_key(word: str | None) -> bool:
    return bool(word and not is_level(word))


def _timeline(
    found: Sequence[ConfEntry], scenario: Scenario, complaints: ErrorCollector
) -> list[tuple[Action, int]]:
    """Parse the `AT` lines in order of tick and check that they do not contradict each other.

    The order matters because a JOIN adds a peer for the lines after it.
    """
    timed: list[tuple[int, list[Token], ConfEntry]] = []
    for entry in found:
        with complaints.at_line(entry.line):
            timed.append((*split_tick(entry.value), entry))
    cluster = scenario.validator()
    actions: list[tuple[Action, int]] = []
    for tick, words, entry in sorted(timed, key=lambda one: one[0]):
        with complaints.at_line(entry.line):
            action = parse_tokens(words, tick, cluster.peers, scenario.ticks, scenario.workload)
            validate(cluster, action, entry.line)
            actions.append((action, entry.line))
    return actions
