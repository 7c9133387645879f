"""`RunInputs`, the immutable value that defines a run.

Runs are deterministic, so everything else can be computed from these inputs. `RunInputs.run`
computes a run once and passes its events to observers. `RunInputs.rerun` returns an object that can
recompute it many times, to inspect a past tick or to leave out an action.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable
from contextlib import closing
from functools import cached_property
from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import astuple, replace

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.events import Layer
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.peers import Join
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.observed_run import EventDispatcher, EventObserver, run_with_observers
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.conf_syntax import with_value
from ringscope.simulation.scenario.course_driver import course_timeline
from ringscope.simulation.scenario.rules import NEWEST_RULES
from ringscope.simulation.scenario.run_id import RunIdentity, run_to_conf

if TYPE_CHECKING:
    from ringscope.simulation.rerun import Rerun


class RunInputs(msgspec.Struct, frozen=True, dict=True):
    """Everything that is needed to reproduce a run.

    The text is parsed on first use, so properties and methods may raise `ScenarioError`. This can
    happen with a stored text that was only valid in an older release.

    Attributes:
        name: The name of the scenario.
        text: The scenario in `.conf` format.
        lines: The injected actions, as timeline lines.
        rules: The version of the simulation rules to use if `text` has no `RULES` line.
    """

    name: str
    text: str
    seed: int
    lines: tuple[str, ...] = ()
    rules: int = NEWEST_RULES

    @classmethod
    def of(
        cls, scenario: Scenario, seed: int | None = None, actions: Iterable[Action] = ()
    ) -> "RunInputs":
        """Create the inputs from a parsed `scenario` and the injected `actions`.

        If `seed` is None, the scenario's seed is used.
        """
        seed = scenario.seed if seed is None else seed
        actions = tuple(actions)
        inputs = cls(scenario.name, scenario.text, seed, tuple(map(str, actions)), scenario.rules)
        vars(inputs).update(scenario=scenario, actions=actions)  # This avoids parsing them again.
        return inputs

    def __reduce__(self) -> tuple[object, ...]:
        # Include the parsed scenario, because it carries the node's code to the other process.
        # The identity would repeat every line.
        cached = {name: value for name, value in vars(self).items() if name != "_identity"}
        return RunInputs, astuple(self), cached

    def parse_ahead(self) -> None:
        """Fill the slow cached properties now, while the parser's `yield_hook` may wait."""
        for name in "scenario", "actions", "run_id", "conf":
            getattr(self, name)

    @cached_property
    def scenario(self) -> Scenario:
        """The scenario that is parsed from `text`."""
        return parse_scenario(self.text, self.name, rules=self.rules)

    @cached_property
    def actions(self) -> tuple[Action, ...]:
        """The injected actions."""
        if not self.lines:
            return ()
        actions = []
        peers = _highest_peer(self.scenario.peers, self.scenario.timeline)
        for line in self.lines:
            action = parse_line(line, peers, workload=self.scenario.workload)
            peers = _highest_peer(peers, [action])
            actions.append(action)
        return tuple(actions)

    @cached_property
    def tested_key(self) -> str | None:
        """The key that the scenario's operations use most often, or None if there are none.

        In a tie, the key that appears first is chosen. Injected actions are not counted.
        """
        timeline = [*course_timeline(self.scenario, self.seed), *self.scenario.timeline]
        uses = Counter(action.key for action in timeline if isinstance(action, ClientOperation))
        return max(uses, key=uses.__getitem__, default=None)

    @cached_property
    def run_id(self) -> str:
        """The id of this run, the same on every machine."""
        return self._identity.digest()

    @cached_property
    def _identity(self) -> RunIdentity:
        return RunIdentity.of(self.scenario, self.seed, self.actions)

    @cached_property
    def peers(self) -> int:
        """The highest peer number in the run, including peers that join later."""
        return _highest_peer(self.scenario.peers, [*self.scenario.timeline, *self.actions])

    @property
    def ticks(self) -> int:
        """The length of the run in ticks."""
        return self.scenario.ticks

    @cached_property
    def conf(self) -> str:
        """The text of a `.conf` that reproduces this run, with seed, rules and injected actions."""
        return run_to_conf(self.text, self.seed, self.scenario.rules, self.lines)

    def with_action(self, action: Action) -> "RunInputs":
        """Return the inputs with one more injected action, without reading the others again."""
        inputs = self._with_injected((*self.lines, str(action)), (*self.actions, action))
        vars(inputs)["peers"] = _highest_peer(self.peers, [action])
        if "_identity" in vars(self):
            vars(inputs)["_identity"] = self._identity.with_action(action)
        return inputs

    def without_last_action(self) -> "RunInputs":
        """Return the inputs without the last injected action."""
        return self._with_injected(self.lines[:-1], self.actions[:-1])

    def _with_injected(self, lines: tuple[str, ...], actions: tuple[Action, ...]) -> "RunInputs":
        inputs = replace(self, lines=lines)
        vars(inputs).update(scenario=self.scenario, actions=actions)
        if "tested_key" in vars(self):  # It is slow to compute, and ignores injected actions.
            vars(inputs)["tested_key"] = self.tested_key
        return inputs

    def truncated(self, tick: int) -> "RunInputs":
        """Return a copy that keeps only the injected actions whose tick is before `tick`."""
        return replace(
            self, lines=tuple(str(action) for action in self.actions if action.tick < tick)
        )

    def lengthened(self, ticks: int) -> "RunInputs":
        """Return the inputs of the same run, extended if needed to last at least `ticks` ticks."""
        if ticks <= self.ticks:
            return self
        text = self.text
        if self.scenario.series:
            from ringscope.simulation.scenario.series_edits import fix_ends

            text = fix_ends(self.scenario)
        return replace(self, text=with_value(text, "TICKS", str(ticks)))

    def cluster(self, trace: bool = False, counted: Layer | None = None) -> Cluster:
        """Create a cluster that is ready for the first tick.

        If `trace` is True, it emits events for individual messages. The messages of the network
        layer `counted` are counted even without `trace`.
        """
        return Cluster(
            self.scenario, seed=self.seed, actions=self.actions, trace=trace, counted=counted
        )

    def run(
        self,
        observers: Iterable[EventObserver] = (),
        until: int | None = None,
        *,
        trace: bool = False,
        counted: Layer | None = None,
        without: Collection[Action] = (),
        yield_now: Callable[[], object] | None = None,
    ) -> Cluster:
        """Compute the run, pass its events to `observers`, and return the final cluster.

        Args:
            observers: The objects that receive the events.
            until: The tick to stop before, or None to compute the whole run.
            trace: Whether to emit events for individual messages (`MessagesSent`, `MessagesHeld`,
                `MessagesReleased` and `MessagesCounted`).
            counted: A network layer whose messages are counted even without `trace`.
            without: Actions to leave out of the run.
            yield_now: Called after every tick, so that a server can handle other requests.
        """
        cluster = self.cluster(trace, counted)
        if without:
            cluster.cancel_actions(without)
        with closing(cluster):
            run_with_observers(cluster, EventDispatcher(observers), until, yield_now)
        return cluster

    def rerun(
        self,
        until: int | None = None,
        yield_now: Callable[[], object] = lambda: None,
        *,
        checkpoints: bool = True,
    ) -> "Rerun":
        """Return a `Rerun`, which recomputes the ticks before `until` on demand.

        Args:
            until: The tick to stop before, or None for the whole run.
            yield_now: Called between ticks, so that a server can handle other requests.
            checkpoints: Whether to save states, which makes going back fast but a single pass
                slower.
        """
        from ringscope.simulation.checkpoints import Checkpoints
        from ringscope.simulation.rerun import Rerun, RerunCache

        cache = RerunCache(Checkpoints() if checkpoints else None)
        end = self.ticks if until is None else until
        return Rerun(self.scenario, self.cluster, end, yield_now, cache, self.actions)


def _highest_peer(peers: int, actions: Iterable[Action]) -> int:
    joined = [action.peer for action in actions if isinstance(action, Join)]
    return max([peers, *joined])
