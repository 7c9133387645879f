"""Measure what a search has exercised, so that users can judge a search that found nothing.

A *role* is a public attribute of a user's node that holds a word, an enum member or a bool, such as
`role = leader`. An *abstract state* is a coarse summary of one tick: how many running peers have
which roles, and which kinds of messages they send.
"""

import ast
import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from enum import Enum
from functools import lru_cache
from itertools import chain, compress, starmap
from typing import Any

import msgspec

from ringscope.analysis.search.checks import CheckCounter, PropertyCheck, summarize_checks
from ringscope.analysis.search.profiles import profile_of
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties import properties_of
from ringscope.checking.properties.nodes import Invariant
from ringscope.emulnet.message import Envelope
from ringscope.peers.python.branches.gaps import CodeCoverage
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import join_words, pluralize, verb
from ringscope.support.randomness import stream_key

#: The roles of one peer, each a string such as `role = leader`.
type Roles = tuple[str, ...]

_WORD = re.compile(r"[^\W\d][^\d\s]{0,23}( [^\d\s]+)?")
_ROLES = str, bool, Enum
_UNKNOWN = None, -1, ()
#: The maximum number of names in each list of a report.
_MAX_LISTED_NAMES = 12
#: A short report shows at most this many gaps in the code.
SHORT_REPORT_GAPS = 6


class Reached:
    """Accumulates what many test runs have exercised. `coverage_of` turns it into a report.

    Attributes:
        branches: The ids of the branches taken in a user's code; see `peers.python.branches`.
        failing_sizes: The group sizes that were skipped because they fail even without faults.
        tried_sizes: The declared group sizes that were run without faults first.
        states: Maps a hash of each cluster state seen to the number of the first run that had it.
        unjudged: The number of runs whose history was too complex for the consistency checker.
        excused: The number of runs with violations that the peers are not to blame for.
        excuses: The same runs, counted by the name of the reason, such as "lost-replicas".
        unchecked: For each property, the number of runs that gave it nothing to check.
        exercised: The indexes of the invariants that read some value that changed.
        checks: The number of runs that checked each property.
    """

    def __init__(self) -> None:
        self.handlers: set[str] = set()
        self.messages: set[str] = set()
        self.roles: set[str] = set()
        self.branches: set[int] = set()
        self.failing_sizes: set[int] = set()
        self.tried_sizes: set[int] = set()
        self.states: dict[int, int] = {}
        self.unjudged = self.excused = 0
        self.excuses = Counter[str]()
        self.unchecked = Counter[str]()
        self.exercised: set[int] = set()
        self.checks = CheckCounter()

    def add_exempt(self, violations: Sequence[Violation]) -> None:
        """Count a run in which all `violations` are exempt, so that none breaks a guarantee."""
        self.excused += 1
        self.excuses.update({violation.excuse_name: 1 for violation in violations})

    def add(self, later: "Reached") -> None:
        """Merge the coverage of `later` runs into this object."""
        self.handlers |= later.handlers
        self.messages |= later.messages
        self.roles |= later.roles
        self.branches |= later.branches
        self.failing_sizes |= later.failing_sizes
        self.tried_sizes |= later.tried_sizes
        self.exercised |= later.exercised
        self.unjudged += later.unjudged
        self.excused += later.excused
        self.excuses += later.excuses
        self.unchecked += later.unchecked
        self.checks.add(later.checks)
        for state, number in later.states.items():
            self.states.setdefault(state, number)


class _RoleTypes(dict[type, bool]):
    """Maps a type to whether it is a string, bool or enum. This is faster than `isinstance`."""

    def __missing__(self, kind: type) -> bool:
        found = self[kind] = issubclass(kind, _ROLES)
        return found


class CoverageWatcher:
    """Records the roles, message kinds, handlers and branches that occur in one run.

    It samples the cluster after each tick in which a peer takes a turn. Call `report` after the
    run.

    Attributes:
        roles: The roles of each running peer at the latest sample, such as `role = leader`.
    """

    def __init__(self, cluster: Cluster, reached: Reached) -> None:
        self.roles: dict[int, Roles] = {}
        self._reached = reached
        self._host = cluster.hosting
        # For each combination of roles, the sets of message kinds that were sent in a single tick.
        self._current_kinds: set[frozenset[str]] = set()
        self._kinds: dict[tuple[Roles, ...], set[frozenset[str]]] = {(): self._current_kinds}
        # For each peer: its node, the clock at its last turn, and the attributes that may be roles.
        self._known: dict[int, tuple[object, int, Sequence[tuple[str, Any]]]] = {}
        self._role_types = _RoleTypes()
        cluster.network.tap = self._sample
        self._host.is_watched = False
        self._host.record_handlers()
        self._host.record_exercised(reached.exercised)

    def _sample(self, sent: Sequence[Envelope[Any]]) -> None:
        nodes = self._host.running_nodes()
        known = self._known
        can_be_role = self._role_types.__getitem__
        has_changed = len(nodes) != len(self.roles)
        for node in nodes:
            last, now, before = known.get(node.id, _UNKNOWN)
            if node is not last or node.now != now:  # The node has had a turn.
                items = node.__dict__.items()
                types = map(type, node.__dict__.values())
                candidates = list(compress(items, map(can_be_role, types)))
                known[node.id] = node, node.now, candidates
                has_changed = has_changed or node is not last or candidates != before
        if has_changed:
            self._update_roles([node.id for node in nodes])
        self._current_kinds.add(frozenset([envelope[2].kind for envelope in sent]))

    def _update_roles(self, peers: Sequence[int]) -> None:
        roles = {peer: tuple(chain(*starmap(_role, self._known[peer][2]))) for peer in peers}
        if roles != self.roles:
            self.roles = roles
            self._current_kinds = self._kinds.setdefault(tuple(sorted(roles.values())), set())

    def report(self, number: int) -> None:
        """Add the coverage of the finished run, which was schedule `number`, to the totals."""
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
    """Format a node's attribute as a role, such as `("state = leader",)`.

    Returns () if the attribute is private or its value is not a short word.
    """
    word = value.name if isinstance(value, Enum) else str(value)
    return (f"{name} = {word}",) if name[0].islower() and _WORD.fullmatch(word) else ()


@lru_cache(maxsize=4096)
def _digest(roles: tuple[Roles, ...], kinds: frozenset[str]) -> int:
    return stream_key(0, repr((roles, sorted(kinds))))


class Covered(msgspec.Struct, frozen=True):
    """A set of names, such as handlers, split by whether the search has reached them."""

    reached: Sequence[str] = ()
    never: Sequence[str] = ()

    @classmethod
    def of(cls, reached: set[str], possible: Iterable[str]) -> "Covered":
        """Create a record of the `reached` names, and of the `possible` names never reached."""
        return cls(sorted(reached), sorted(set(possible) - reached))


class Coverage(msgspec.Struct, frozen=True):
    """A report on which code, states and properties the runs of a failure search have exercised.

    Attributes:
        schedules: The number of runs. Each has a generated scenario, called a *schedule*.
        handlers: Which handlers of a user's node were called, and which were not.
        roles: Which roles a user's node took, such as `role = leader`, and which it did not.
        messages: Which kinds of messages were sent, apart from the built-in membership protocol.
        states: The number of different combinations of roles and message kinds seen in a tick.
        recent_states: The number of those that were first seen in the last quarter of the runs.
        lines: A summary in sentences, which leaves out `code` and `checks`.
        unjudged: The number of runs that were too complex for the consistency checker.
        excused: The number of runs that had violations, but none that the peers are to blame for.
        excuses: The same runs, counted by the name of the reason, such as "lost-replicas".
        unchecked: Properties that had nothing to check in any run. `checks` is more complete.
        code: The line and condition coverage of a node in Python.
        unchanged: The texts of the invariants whose inputs never changed in any run.
        checks: How often each property was checked.
        lacking: The properties whose lack of evidence keeps the search from passing. Before the
            first run, these are all properties.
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
        """One line for each property, which says how often it was checked."""
        return "\n".join(check.text for check in self.checks)

    @property
    def lacking_text(self) -> str:
        """A sentence naming the unchecked properties that keep the search from passing, or ""."""
        if not self.lacking:
            return ""
        names = join_words(self.lacking)
        were = verb(len(self.lacking), "was", "were")
        if any(check.checked for check in self.checks if check.name in self.lacking):
            return f"Not passed: every schedule ended undecided, most often because of {names}."
        return f"Not passed: {names} {were} not checked in any schedule."

    def __str__(self) -> str:
        return self.describe(SHORT_REPORT_GAPS)

    def describe(self, gaps: int | None = None) -> str:
        """Return the whole report as text.

        `gaps` limits how many uncovered lines and conditions are listed. None lists them all.
        """
        lines = (*self.lines, *self.code.describe(gaps), self.checks_text, self.lacking_text)
        return "\n".join(filter(None, lines))


def initial_coverage(scenario: Scenario) -> Coverage:
    """Return the coverage of a search that has not started, and so has checked nothing."""
    return Coverage(lacking=[prop.name for prop in properties_of(scenario)])


def coverage_of(
    scenario: Scenario, reached: Reached, numbers: range, promise: Collection[str] = ()
) -> Coverage:
    """Build a report on which code and properties the test runs of `scenario` have exercised.

    Args:
        reached: The statistics that were collected during the runs.
        numbers: The sequence numbers of the runs.
        promise: Properties that the user asked for, which must be checked for the search to pass.
    """
    profile = profile_of(scenario)
    attributes = {role.partition(" = ")[0] for role in reached.roles}
    assigned = _assigned_roles(profile.source())
    roles = [role for role in assigned if role.partition(" = ")[0] in attributes]
    recent = numbers[len(numbers) * 3 // 4 :]
    capabilities = scenario.capabilities
    invariants = () if Invariant.name in capabilities.flawed_conditions else capabilities.invariants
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
        unchanged=[text for n, text in enumerate(invariants) if n not in reached.exercised],
    )
    lines = [*_lines(coverage, len(recent)), *_describe_assumptions(scenario)]
    if sizes := sorted(reached.tried_sizes):
        lines += [f"Groups of {join_words(sizes)} peers were first tried without faults."]
    if sizes := sorted(reached.failing_sizes):
        lines += [
            f"With {join_words(sizes)} peers, a property was violated even without faults. So the "
            "random search (swarm) skipped groups with that many peers. If your code should work "
            f"with that many peers, search with MAX_NNB: {sizes[0]}."
        ]
    checks = summarize_checks(scenario, reached.checks, len(numbers), coverage.unchanged)
    lacking = reached.checks.list_lacking(scenario, promise)
    return msgspec.structs.replace(coverage, lines=lines, checks=checks, lacking=lacking)


def _describe_assumptions(scenario: Scenario) -> Iterator[str]:
    assumed = scenario.assumptions
    if clauses := [assumed.describe(name) for name in assumed.declared]:
        yield f"All schedules assume that {join_words(clauses)}."


def _lines(coverage: Coverage, recent: int) -> Iterator[str]:
    sections = {
        "Handlers": coverage.handlers,
        "Roles": coverage.roles,
        "Messages": coverage.messages,
    }
    for title, names in sections.items():
        if names.never:
            never = f" Never reached: {join_words(names.never, _MAX_LISTED_NAMES)}."
        else:
            never = ""
        if names.reached or never:
            reached = join_words(names.reached, _MAX_LISTED_NAMES) or "none"
            yield f"{title} reached: {reached}.{never}"
    states = pluralize(coverage.states, "abstract state")
    last = pluralize(recent, "schedule")
    if coverage.recent_states:
        yield (
            f"The search reached {states}, and {coverage.recent_states:,} of them first appeared "
            f"in the last {last}. A longer search would reach more."
        )
    else:
        yield f"The search reached {states}, and found no new state in the last {last}."


@lru_cache(maxsize=8)
def _assigned_roles(source: str) -> Sequence[str]:
    """Return the roles that `source` assigns as literals, as in `self.role = "leader"`."""
    assignments = (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Assign))
    return [
        role
        for assignment in assignments
        for target in assignment.targets
        for role in _roles(target, assignment.value)
    ]


def _roles(target: ast.expr, value: ast.expr) -> Iterator[str]:
    match target, value:
        case ast.Tuple(elts=targets), ast.Tuple(elts=values):
            for pair in zip(targets, values, strict=False):
                yield from _roles(*pair)
        case _, ast.IfExp(body=body, orelse=other):
            yield from (*_roles(target, body), *_roles(target, other))
        case ast.Attribute(attr=name), ast.Constant(value=str() | bool() as word):
            yield from _role(name, word)
        case ast.Attribute(attr=name), ast.Attribute(value=ast.Name(id=enum), attr=word):
            if enum[0].isupper():
                yield from _role(name, word)
        case _:
            pass
