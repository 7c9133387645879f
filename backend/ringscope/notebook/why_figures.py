"""Illustrate an explanation with two pictures of the ring: with and without the faults to blame."""

from base64 import b64encode
from contextlib import closing
from html import escape
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.history.operations import OperationTracker, OperationView
from ringscope.notebook.ring_svg import ring
from ringscope.runs.engine import RunEngine
from ringscope.scenario import parse_scenario
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.snapshot import Snapshot
from ringscope.why.explanation import Explanation
from ringscope.why.other_run import conf_without


class _Moment(NamedTuple):
    snapshot: Snapshot
    operations: dict[int, OperationView]


def figures_html(explanation: Explanation, inputs: RunInputs) -> str:
    """Return HTML with up to two pictures of the ring that illustrate `explanation`.

    The first shows what happened in the run that `inputs` defines. The second shows the same tick
    in a run without the faults that the explanation blames. Returns "" if the explanation has no
    tick. The pictures are `<img>` elements, because Jupyter removes inline SVG from untrusted
    notebooks.
    """
    if explanation.tick is None:
        return ""
    snapshot, operations = _play(inputs, explanation.tick + 1, explanation.transaction)
    operation = operations.get(explanation.transaction)
    figures = [_figure("What happened", snapshot, explanation.key, operation)]
    if conf := conf_without(inputs, explanation.without):
        scenario = parse_scenario(conf, inputs.name, rules=inputs.scenario.rules)
        other, others = _play(RunInputs.of(scenario), snapshot.tick)
        # Match the operation by start and request, because removing another operation changes its
        # number.
        twins = (
            candidate
            for candidate in others.values()
            if operation
            and (candidate.started, candidate.asked) == (operation.started, operation.asked)
        )
        figures.append(_figure("Without the cause", other, explanation.key, next(twins, None)))
    return f"<div>{''.join(figures)}</div>"


def _play(inputs: RunInputs, ticks: int, transaction: int = 0) -> _Moment:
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
        return _Moment(cluster.snapshot(), tracker.operations)


def _figure(name: str, snapshot: Snapshot, key: str, operation: OperationView | None) -> str:
    keys = [view for view in snapshot.keys or () if view.key == key]
    picture = ring(replace(snapshot, keys=keys), f"{name} · tick {snapshot.tick - 1}", operation)
    data = b64encode(picture.svg.encode()).decode()
    return (
        f'<img alt="{escape(picture.title)}" src="data:image/svg+xml;base64,{data}" '
        'style="display: inline-block; vertical-align: top; max-width: 100%; margin: 0 1em 0 0">'
    )
