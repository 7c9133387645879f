"""What a search has reached, so that "nothing found" can be weighed.

An *abstract state* is what a tick looks like from afar: how many running peers have which roles,
and which kinds of messages they send.  A *role* is a public attribute of a user's node that holds a
word, a member of an enum or a truth value.
"""

import ast
import re
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from enum import Enum
from functools import lru_cache
from itertools import chain, compress, starmap
from typing import Any, TypeAlias

import msgspec

from ringscope.emulnet.message import Envelope
from ringscope.history.properties.nodes import Invariant, describe_unchanged
from ringscope.hunting.checks import CheckCounter, PropertyCheck, find_lacking, summarize_checks
from ringscope.hunting.excuses.table import REASONS
from ringscope.hunting.profiles import profile_of
from ringscope.hunting.violation import Violation
from ringscope.nodes.branches.gaps import CodeCoverage
from ringscope.phrasing import capitalize, join_words, pluralize, verb
from ringscope.randomness import stream_key
from ringscope.scenario import Scenario
from ringscope.simulation.cluster import Cluster

#: Of one peer, each as in `role = leader`.
Roles: TypeAlias = tuple[str, ...]

_WORD = re.compile(r"[^\W\d][^\d\s]{0,23}( [^\d\s]+)?")
_ROLES = str, bool, Enum
_UNKNOWN = None, -1, ()
#: A report names at most this many of one sort.
_NAMED = 12
#: A short report shows at most this many gaps in the code.
SHORT_REPORT_GAPS = 6


class Reached:
    """What some runs have reached; states: each with the number of the first run that had it.

    branches: of a user's code, by their numbers; see `nodes.branches`.
    unjudged: how many had a history that was too hard to check for consistency.
    excused: how many violated properties only with an excuse; excuses: how many had each, by name.
    unchecked: by property, how many did not put it to the test.
    failing_sizes: see that function of `survey`.
    at_stake: the numbers of the invariants that were; see `nodes.stakes`.
    checks: how many have checked each property.
    """

    def __init__(self) -> None:
        self.handlers: set[str] = set()
        self.messages: set[str] = set()
        self.roles: set[str] = set()
        self.branches: set[int] = set()
        self.failing_sizes: set[int] = set()
        self.states: dict[int, int] = {}
        self.unjudged = self.excused = 0
        self.excuses = Counter[str]()
        self.unchecked = Counter[str]()
        self.at_stake: set[int] = set()
        self.checks = CheckCounter()

    @property
    def notes(self) -> tuple[Callable[..., object], Callable[..., object], Callable[..., object]]:
        """The last arguments of `first_violation`, which count its run here."""
        return self.add_unjudged, self.add_excused, self.unchecked.update

    def add_unjudged(self) -> None:
        """Count a run whose history is too hard."""
        self.unjudged += 1

    def add_excused(self, violations: Sequence[Violation]) -> None:
        """Count a run whose `violations` all have an excuse."""
        self.excused += 1
        self.excuses.update({one.excuse_name: 1 for one in violations})

    def add(self, later: "Reached") -> None:
        """Add what later runs have reached."""
        self.handlers |= later.handlers
        self.messages |= later.messages
        self.roles |= later.roles
        self.branches |= later.branches
        self.failing_sizes |= later.failing_sizes
        self.at_stake |= later.at_stake
        self.unjudged += later.unjudged
        self.excused += later.excused
        self.excuses += later.excuses
        self.unchecked += later.unchecked
        self.checks.add(later.checks)
        for state, number in later.states.items():
            self.states.setdefault(state, number)


class _RoleTypes(dict[type, bool]):
    """Whether a value of a type can be a role; a lookup is much faster than `isinstance`."""

    def __missing__(self, kind: type) -> bool:
        found = self[kind] = issubclass(kind, _ROLES)
        return found


class CoverageWatcher:
    """Looks at a cluster after each tick in which a peer of it takes a turn.

    roles: by running peer, after the last such tick.
    """

    def __init__(self, cluster: Cluster, reached: Reached) -> None:
        self.roles: dict[int, Roles] = {}
        self._reached, self._host = reached, cluster.hosting
        # By the roles of all peers, the kinds of messages that were sent together in a tick.
        self._current_kinds: set[frozenset[str]] = set()
        self._kinds: dict[tuple[Roles, ...], set[frozenset[str]]] = {(): self._current_kinds}
        # By peer: its node, its clock, and the attributes that may be roles.
        self._known: dict[int, tuple[object, int, Sequence[tuple[str, Any]]]] = {}
        self._role_types = _RoleTypes()
        cluster.network.tap = self._look
        self._host.is_watched = False
        self._host.record_handlers()
        self._host.record_stakes(reached.at_stake)

    def _look(self, sent: Sequence[Envelope[Any]]) -> None:
        nodes, known = self._host.running_nodes(), self._known
        can_be_role = self._role_types.__getitem__
        has_changed = len(nodes) != len(self.roles)
        for node in nodes:
            last, now, before = known.get(node.id, _UNKNOWN)
            if node is not last or node.now != now:  # it has had a turn
                items, types = node.__dict__.items(), map(type, node.__dict__.values())
                candidates = [*compress(items, map(can_be_role, types))]
                known[node.id] = node, node.now, candidates
                has_changed = has_changed or node is not last or candidates != before
        if has_changed:
            self._update_roles([node.id for node in nodes])
        self._current_kinds.add(frozenset([one[2].kind for one in sent]))

    def _update_roles(self, peers: Sequence[int]) -> None:
        roles = {peer: tuple(chain(*starmap(_role, self._known[peer][2]))) for peer in peers}
        if roles != self.roles:
            self.roles = roles
            self._current_kinds = self._kinds.setdefault(tuple(sorted(roles.values())), set())

    def report(self, number: int) -> None:
        """Record what the run has reached, which has this number."""
        reached = self._reached
        reached.handlers.update(self._host.called_handlers())
        reached.branches.update(*self._host.taken_branches().values())
        reached.checks.paused_runs += self._host.has_exempted_pause()
        for roles, ticks in self._kinds.items():
            for kinds in ticks:
                reached.states.setdefault(_digest(roles, kinds), number)
            reached.messages.update(*ticks)
            reached.roles.update(*roles)


@lru_cache(maxsize=4096, typed=True)
def _role(name: str, value: str | bool | Enum) -> Roles:
    """Return the role that an attribute with this value is, if it is one."""
    word = value.name if isinstance(value, Enum) else str(value)
    return (f"{name} = {word}",) if name[0].islower() and _WORD.fullmatch(word) else ()


@lru_cache(maxsize=4096)
def _digest(roles: tuple[Roles, ...], kinds: frozenset[str]) -> int:
    return stream_key(0, repr((roles, sorted(kinds))))


class Covered(msgspec.Struct, frozen=True):
    """The names of one sort that a search has `reached`, and those that it `never` has."""

    reached: Sequence[str] = ()
    never: Sequence[str] = ()

    @classmethod
    def of(cls, reached: set[str], possible: Iterable[str]) -> "Covered":
        """Return both, in order."""
        return cls(sorted(reached), sorted({*possible} - reached))


class Coverage(msgspec.Struct, frozen=True):
    """What the `schedules` of a search have reached.

    handlers, roles: of a user's node; messages: the kinds that were sent, without membership's.
    states: number of abstract states; recent_states: those that only the last quarter reached.
    lines: what was reached, in sentences.
    unjudged: number of schedules whose history was too hard to check for consistency.
    excused: number of schedules that violated a property, but only with an excuse.
    excuses: by name of the excuse, how many of these had it.
    unchecked: the properties that no schedule has put to the test.
    code: the lines and conditions of a node in Python, which `lines` leaves out.
    unchanged: the sentences of the invariants that were at stake in no schedule.
    checks: how often each property was checked, which `lines` leaves out.
    lacking: the properties that were never checked, and without which the search has not passed.
    """

    schedules: int = 0
    handlers: Covered = Covered()
    roles: Covered = Covered()
    messages: Covered = Covered()
    states: int = 0
    recent_states: int = 0
    lines: Sequence[str] = ()
    unjudged: int = 0
    excused: int = 0
    excuses: Mapping[str, int] = {}
    unchecked: Sequence[str] = ()
    code: CodeCoverage = CodeCoverage()
    unchanged: Sequence[str] = ()
    checks: Sequence[PropertyCheck] = ()
    lacking: Sequence[str] = ()

    @property
    def checks_text(self) -> str:
        """A line for each property, on how often it was checked."""
        return "\n".join(check.text for check in self.checks)

    @property
    def lacking_text(self) -> str:
        """Why the search has not passed, even without a finding; empty if nothing is `lacking`."""
        if not self.lacking:
            return ""
        were = verb(len(self.lacking), "was", "were")
        return f"Not passed: {join_words(self.lacking)} {were} not checked in any schedule."

    @property
    def caveat(self) -> str:
        """Lines about the schedules that were not judged, or excused; empty if there are none.

        Ringscope prints `checks_text` instead, but programs written for release 0.11 can read it.
        """
        return "\n".join(self._caveats())

    def _caveats(self) -> Iterator[str]:
        schedules = pluralize(self.schedules, "schedule")
        if self.excused:
            why = "; ".join(f"in {n:,} {REASONS[name]}" for name, n in self.excuses.items())
            yield f"{self.excused:,} of {schedules} violated a property, but with an excuse: {why}."
        if self.unchecked:
            were = verb(len(self.unchecked), "was", "were")
            yield (
                f"{capitalize(join_words(self.unchecked))} {were} not checked in any schedule; "
                "a run of the scenario with --properties says what is lacking."
            )
        if self.unchanged:
            yield describe_unchanged(self.unchanged, " in any schedule")
        if self.unjudged:
            yield (
                f"In {self.unjudged:,} of {schedules}, consistency is open: too many operations "
                "were concurrent or without an answer to check them. With fewer operations in a "
                "schedule, more are checked."
            )

    def __str__(self) -> str:
        return self.describe(SHORT_REPORT_GAPS)

    def describe(self, gaps: int | None = None) -> str:
        """Return all of it as text, with at most this number of `gaps` in the code; None: all."""
        lines = (*self.lines, *self.code.describe(gaps), self.checks_text, self.lacking_text)
        return "\n".join(filter(None, lines))


def coverage_of(
    scenario: Scenario, reached: Reached, numbers: range, promise: Collection[str] = ()
) -> Coverage:
    """Return what the schedules with these numbers, which vary `scenario`, have reached.

    Args:
        promise: The properties that the search was asked to check in any case.
    """
    profile = profile_of(scenario)
    attributes = {role.partition(" = ")[0] for role in reached.roles}
    assigned = _assigned_roles(profile.source())
    roles = [role for role in assigned if role.partition(" = ")[0] in attributes]
    recent = numbers[len(numbers) * 3 // 4 :]
    offered = scenario.capabilities
    invariants = () if Invariant.name in offered.flawed_claims else offered.invariants
    coverage = Coverage(
        len(numbers),
        Covered.of(reached.handlers, profile.handlers()),
        Covered.of(reached.roles, roles),
        Covered.of(reached.messages, profile.message_kinds()),
        len(reached.states),
        sum(number in recent for number in reached.states.values()),
        unjudged=reached.unjudged,
        excused=reached.excused,
        excuses=dict(reached.excuses.most_common()),
        unchecked=[name for name, runs in reached.unchecked.items() if runs >= len(numbers)],
        code=profile.code_coverage(frozenset(reached.branches)),
        unchanged=[one for n, one in enumerate(invariants) if n not in reached.at_stake],
    )
    lines = [*_lines(coverage, len(recent)), *_within(scenario)]
    if sizes := sorted(reached.failing_sizes):
        lines += [
            f"Among {join_words(sizes)} peers a property was violated even without faults, so the "
            f"swarm left that out. If it should work there, search with MAX_NNB: {sizes[0]}."
        ]
    checks = summarize_checks(scenario, reached.checks, len(numbers), coverage.unchanged)
    lacking = find_lacking(checks, [*profile.listed_properties(), *promise])
    return msgspec.structs.replace(coverage, lines=lines, checks=checks, lacking=lacking)


def _within(scenario: Scenario) -> Iterator[str]:
    assumed = scenario.assumptions
    if clauses := [assumed.describe(name) for name in assumed.declared]:
        yield f"All schedules assume that {join_words(clauses)}."


def _lines(coverage: Coverage, recent: int) -> Iterator[str]:
    sorts = {"Handlers": coverage.handlers, "Roles": coverage.roles, "Messages": coverage.messages}
    for title, one in sorts.items():
        never = f" Never: {join_words(one.never, _NAMED)}." if one.never else ""
        if one.reached or never:
            yield f"{title} reached: {join_words(one.reached, _NAMED) or 'none'}.{never}"
    states, last = pluralize(coverage.states, "abstract state"), pluralize(recent, "schedule")
    if coverage.recent_states:
        yield (
            f"{states}, {coverage.recent_states:,} of them new in the last {last}: a longer "
            "search would reach more."
        )
    else:
        yield f"{states}, none of them new in the last {last}."


@lru_cache(maxsize=8)
def _assigned_roles(source: str) -> Sequence[str]:
    """Return the roles that `source` assigns in so many words, as in `self.role = "leader"`."""
    assignments = (one for one in ast.walk(ast.parse(source)) if isinstance(one, ast.Assign))
    return [
        role for one in assignments for target in one.targets for role in _roles(target, one.value)
    ]


def _roles(target: ast.expr, value: ast.expr) -> Iterator[str]:
    match target, value:
        case ast.Tuple(elts=targets), ast.Tuple(elts=values):
            for pair in zip(targets, values, strict=False):
                yield from _roles(*pair)
        case _, ast.IfExp(body=one, orelse=other):
            yield from (*_roles(target, one), *_roles(target, other))
        case ast.Attribute(attr=name), ast.Constant(value=str() | bool() as word):
            yield from _role(name, word)
        case ast.Attribute(attr=name), ast.Attribute(value=ast.Name(id=enum), attr=word):
            yield from _role(name, word) if enum[0].isupper() else ()
        case _:
            pass


#: Its name in release 0.9.
Lookout = CoverageWatcher
