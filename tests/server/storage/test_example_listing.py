"""The examples are listed without being loaded, and with the same result."""

import pytest

from ringscope.peers.python.loading.files import load_node
from ringscope.server.storage.library import _example_info, _file_info
from ringscope.simulation.scenario.with_node import scenario_of
from ringscope.support.testcases import shipped_nodes


@pytest.mark.slow
@pytest.mark.parametrize("name", shipped_nodes())
def test_listed_example_equals_the_loaded_example(name):
    path = shipped_nodes()[name]
    loaded = _file_info(scenario_of(load_node(path)), is_node=True, group="node")
    assert _example_info(path) == loaded
