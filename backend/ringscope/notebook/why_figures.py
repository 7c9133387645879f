"""Illustrate an explanation with two pictures of the ring: with and without the faults to blame."""

from contextlib import closing
from typing import NamedTuple

from ringscope.analysis.runs.engine import RunEngine
from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.other_run import conf_without
from ringscope.checking.history.operations import OperationTracker, OperationView
from ringscope.notebook.damaged_keys import Damage, find_damage
from ringscope.notebook.ring_svg import ring
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.snapshot import Snapshot


class _Moment(NamedTuple):
    snapshot: Snapshot
    operations: dict[int, OperationView]
    damage: Damage


def figures_html(explanation: Explanation, inputs: RunInputs) -> str:
    """Return HTML with up to two pictures of the ring that illustrate `explanation`.

    The first shows what happened in the run that `inputs` defines. The second shows the same tick
    in a run without the faults that the explanation blames. Returns "" if the explanation has no
    tick.
    """
    if explanation.tick is None:
        return ""
    moment = _run_until(inputs, explanation.tick + 1, explanation.transaction)
    operation = moment.operations.get(explanation.transaction)
    figures = [_figure("What happened", moment, explanation.key, operation)]
    if conf := conf_without(inputs, explanation.without):
        scenario = parse_scenario(conf, inputs.name, rules=inputs.scenario.rules)
        other = _run_until(RunInputs.of(scenario), moment.snapshot.tick)
        # Match the operation by start and request, because removing another operation changes its
        # number.
        twins = (
            candidate
            for candidate in other.operations.values()
            if operation
            and (candidate.started, candidate.asked) == (operation.started, operation.asked)
        )
        figures.append(_figure("Without the cause", other, explanation.key, next(twins, None)))
    return f"<div>{''.join(figures)}</div>"


def _run_until(inputs: RunInputs, ticks: int, transaction: int = 0) -> _Moment:
    """Run `ticks` ticks, and return the snapshot and the operations at that point.

    If operation number `transaction` is still pending then, the run continues until it ends.
    """
    tracker = OperationTracker()
    engine = RunEngine(inputs, "", also=[tracker])
    with closing(cluster := engine.cluster):
        for tick in range(inputs.ticks):
            awaited = tracker.operations.get(transaction)
            is_over = tick >= ticks and (awaited is None or awaited.outcome is not None)
            if is_over or engine.advance(tick + 1):
                break
        damage = find_damage(engine.history(), cluster.tick)
        return _Moment(cluster.snapshot(), tracker.operations, damage)


def _figure(name: str, moment: _Moment, key: str, operation: OperationView | None) -> str:
    title = f"{name} · tick {moment.snapshot.tick - 1}"
    picture = ring(moment.snapshot, title, operation, damage=moment.damage, only_key=key or "")
    return picture._repr_html_()
