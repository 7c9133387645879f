"""A run as a value: its inputs, from which everything else is computed.

`RunInputs.play` computes a run once for its observers, and `RunInputs.rerun` as often as a past
tick or a cause is asked for.  All results agree, because a run is deterministic.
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
from ringscope.faults.peers import Join
from ringscope.faults.registry import parse_line
from ringscope.scenario import Scenario, parse_scenario
from ringscope.scenario.conf_syntax import with_value
from ringscope.scenario.course_driver import course_timeline
from ringscope.scenario.rules import NEWEST_RULES
from ringscope.scenario.run_id import run_id, run_to_conf
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.play import EventDispatcher, EventObserver, play

if TYPE_CHECKING:
    from ringscope.simulation.rerun import Rerun


class RunInputs(msgspec.Struct, frozen=True, dict=True):
    """Name and text of a scenario, a seed, and the injected actions as `lines`.

    `rules`: number of the rules of a text that names none.

    What is derived from them raises `ScenarioError` if the text is not valid; a stored one may have
    been valid in an older version only.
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
        """Return the run of `scenario` with injected `actions`; `seed` replaces its own."""
        seed, actions = scenario.seed if seed is None else seed, tuple(actions)
        inputs = cls(scenario.name, scenario.text, seed, tuple(map(str, actions)), scenario.rules)
        vars(inputs).update(scenario=scenario, actions=actions)  # so nothing is parsed again
        return inputs

    def __reduce__(self) -> tuple[object, ...]:
        # With the parsed scenario: it brings the code of its node to another process.
        return RunInputs, astuple(self), vars(self)

    @cached_property
    def scenario(self) -> Scenario:
        """The parsed text."""
        return parse_scenario(self.text, self.name, rules=self.rules)

    @cached_property
    def actions(self) -> tuple[Action, ...]:
        """The injected actions."""
        actions: list[Action] = []
        for line in self.lines:
            peers = _highest_peer(self.scenario, actions)
            actions.append(parse_line(line, peers, workload=self.scenario.workload))
        return tuple(actions)

    @cached_property
    def tested_key(self) -> str | None:
        """The key that the scenario uses most, of several the first; None: it uses none."""
        timeline = [*course_timeline(self.scenario, self.seed), *self.scenario.timeline]
        uses = Counter(one.key for one in timeline if isinstance(one, ClientOperation))
        return max(uses, key=uses.__getitem__, default=None)

    @cached_property
    def run_id(self) -> str:
        """The id of this run, the same on every machine."""
        return run_id(self.scenario, self.seed, self.actions)

    @property
    def peers(self) -> int:
        """The highest number of a peer, with those that join."""
        return _highest_peer(self.scenario, self.actions)

    @property
    def ticks(self) -> int:
        """The length of the run."""
        return self.scenario.ticks

    @property
    def conf(self) -> str:
        """The whole run as one `.conf`."""
        return run_to_conf(self.text, self.seed, self.scenario.rules, self.lines)

    def with_action(self, action: Action) -> "RunInputs":
        """Return the inputs with one more injected action."""
        inputs = replace(self, lines=(*self.lines, str(action)))
        inputs.__dict__.update(scenario=self.scenario, actions=(*self.actions, action))
        return inputs

    def without_last_action(self) -> "RunInputs":
        """Return the inputs without the last injected action."""
        return replace(self, lines=self.lines[:-1])

    def truncated(self, tick: int) -> "RunInputs":
        """Return the inputs with the actions injected before `tick` only."""
        return replace(self, lines=tuple(str(one) for one in self.actions if one.tick < tick))

    def lengthened(self, ticks: int) -> "RunInputs":
        """Return the inputs of a run that has the same events, and lasts at least `ticks` ticks."""
        if ticks <= self.ticks:
            return self
        return replace(self, text=with_value(self.text, "TICKS", str(ticks)))

    def cluster(self, trace: bool = False, counted: Layer | None = None) -> Cluster:
        """Return the cluster before the first tick; for the parameters, see `play`."""
        return Cluster(
            self.scenario, seed=self.seed, actions=self.actions, trace=trace, counted=counted
        )

    def play(
        self,
        observers: Iterable[EventObserver] = (),
        until: int | None = None,
        *,
        trace: bool = False,
        counted: Layer | None = None,
        without: Collection[Action] = (),
        yield_now: Callable[[], object] | None = None,
    ) -> Cluster:
        """Pass the events of the ticks before `until` to `observers`; return the cluster then.

        until: None for the whole run.
        trace: whether to emit events about single messages (`MessagesSent`, `MessagesHeld`,
        `MessagesReleased`, `MessagesCounted`).
        counted: layer whose messages are counted even without `trace`.
        without: actions that are left out.
        yield_now: called after every tick; lets a server handle other requests.
        """
        cluster = self.cluster(trace, counted)
        if without:
            cluster.cancel_actions(without)
        with closing(cluster):
            play(cluster, EventDispatcher(observers), until, yield_now)
        return cluster

    def rerun(
        self,
        until: int | None = None,
        yield_now: Callable[[], object] = lambda: None,
        *,
        checkpoints: bool = True,
    ) -> "Rerun":
        """Return the run, to inspect its ticks before `until`; the parameters are those of `play`.

        checkpoints: whether to save states to go back to; a single pass is faster without them.
        """
        from ringscope.simulation.checkpoints import Checkpoints
        from ringscope.simulation.rerun import Rerun, RerunCache

        cache = RerunCache(Checkpoints() if checkpoints else None)
        end = self.ticks if until is None else until
        return Rerun(self.scenario, self.cluster, end, yield_now, cache, self.actions)


def _highest_peer(scenario: Scenario, actions: Iterable[Action]) -> int:
    joined = (one.peer for one in (*scenario.timeline, *actions) if isinstance(one, Join))
    return max(scenario.peers, *joined, 0)
