"""Writing a run's folder is fast for the built-in store, and bounded in memory for users' code."""

import gc
from pathlib import Path

import pytest

from ringscope.analysis.exports.run_folder import write_run
from ringscope.events import AnyEvent
from ringscope.simulation.scenario import parse_scenario


class CollectorStates(set[bool]):
    def on_event(self, event: AnyEvent) -> None:
        self.add(gc.isenabled())


@pytest.mark.parametrize(("node", "collects"), [("", False), ("NODE: gossip\n", True)])
def test_garbage_is_collected_during_a_run_only_if_a_user_wrote_its_nodes(
    tmp_path: Path, node: str, collects: bool
) -> None:
    states = CollectorStates()
    write_run(parse_scenario(f"MAX_NNB: 3\nTICKS: 5\n{node}", "short"), 1, tmp_path, [states])
    assert states == {collects}
    assert gc.isenabled()
