"""What makes runs with thousands of operations fast changes no result."""

import pytest

import ringscope as rs
from ringscope.analysis.stories import build
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.snapshot import KeyViewCache


@pytest.mark.slow
@pytest.mark.parametrize("name", ["read", "partition"])
def test_story_is_the_same_if_only_its_scenes_are_traced(
    name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    scenario, stories = rs.load(name), []
    for traced in (10**6, 0):
        monkeypatch.setattr(build, "_MAX_TRACED_AT_ONCE", traced)
        stories.append([*build.build_story(RunInputs.of(scenario).rerun(300))])
    assert stories[0] == stories[1]


@pytest.mark.slow
def test_cached_key_views_equal_fresh_views() -> None:
    timeline = "AT 110 FAIL 3\nAT 140 RESTART 3\nAT 145 DROP 0.3\nAT 160 JOIN 11"
    cluster, cache = Cluster(rs.load("delete", timeline, keys=8, ticks=190)), KeyViewCache()
    while not cluster.finished:
        cluster.step()
        assert cluster.snapshot(keys=cache) == cluster.snapshot()
