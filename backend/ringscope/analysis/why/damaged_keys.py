"""Find the keys that a run has damaged, also if no client reads them, and what damaged them.

The evidence is the audit (`checking/audit/key_audit`), as for the result of the run.
"""

from collections.abc import Mapping, Sequence
from contextlib import closing
from functools import partial

from ringscope.analysis.why.facts.keys import KeyDamage, KeysOtherwise
from ringscope.analysis.why.minimal_causes import Actions
from ringscope.checking.audit.experiments import Experiments, Steps, advance
from ringscope.checking.audit.final_reads import lengthen
from ringscope.checking.audit.key_audit import run_audit
from ringscope.checking.audit.key_states import CheckedKey
from ringscope.checking.audit.record import RunRecord
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.rerun import Rerun


class KeyAudits:
    """Audits the keys after `until` ticks, in the run itself and in runs without some actions."""

    def __init__(self, rerun: Rerun, until: int) -> None:
        self._rerun = rerun
        self._until = until
        self._experiments = Experiments(rerun.scenario)

    def checked_keys(self, without: Actions = frozenset()) -> Mapping[str, CheckedKey]:
        """Return the state of each key with a confirmed write, in the run `without` actions."""
        return self._experiments.get(without, partial(self._audit, without))

    def damaged_keys(self) -> dict[str, KeyDamage]:
        """Return the damage of each damaged key of the run itself."""
        return {
            key: checked.state
            for key, checked in self.checked_keys().items()
            if checked.state != "intact" and checked.state != "unchecked"
        }

    def is_intact_without(self, key: str, actions: Actions) -> bool:
        """Return whether `key` is written, and then read correctly, in a run without `actions`."""
        checked = self.checked_keys(actions).get(key)
        return checked is not None and checked.state == "intact"

    def describe_cost(self, keys: Sequence[str], lines: Sequence[str]) -> KeysOtherwise:
        """State that the damaged `keys` are intact without the scenario `lines`."""
        damaged = self.damaged_keys()
        damages = sorted({damaged[key] for key in keys})
        return KeysOtherwise(self._until - 1, (), lines, keys, damages)

    def _audit(self, without: Actions) -> Steps[Mapping[str, CheckedKey]]:
        rerun = self._rerun
        with closing(rerun.new_cluster()) as original:
            seed = original.seed
        # Only the states of the keys are used, and they are the same in a test of the course.
        record = RunRecord(rerun.scenario, is_course_test=False)
        dispatcher = EventDispatcher(record.observers)
        longer = lengthen(rerun.scenario)
        with closing(Cluster(longer, seed=seed, actions=rerun.injected, trace=False)) as cluster:
            cluster.cancel_actions(without)
            for progress in advance(cluster, self._until, dispatcher.dispatch):
                rerun.yield_now()
                yield progress
            audit = yield from run_audit(record, self._until, lambda: cluster)
        return audit.by_key
