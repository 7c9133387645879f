"""C++ that runs away is stopped and named with its line; code that is only chatty plays on."""

from pathlib import Path

import pytest
from tests.peers.cpp.conftest import edited, events_of, line_of, scenario_of

from ringscope.analysis.runs.cpp_replay import Recording
from ringscope.events import NodeFailed, NodePrinted, PeerFailed
from ringscope.grading.submissions.current_grade import current_grade_of
from ringscope.simulation.determinism import find_memory_dependence
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import node_code

pytestmark = pytest.mark.slow
#: A key that has been created makes its peers misbehave in each tick.
_HABITS = """void MP2Node::checkMessages() {
  auto thrice = [&]() {
    net->ENsend(&member->addr, &member->addr, "0::1:0::4::1::");
    net->ENsend(&member->addr, &member->addr, "0::1:0::4::1::");
    net->ENsend(&member->addr, &member->addr, "0::1:0::4::1::");
  };
  auto has = [&](const char *key) { return ht->hashTable.count(key); };
  for (int i = 0; has("chatty") && i < 780; i++) send(member->addr, 0, REPLY, "1", "");
  for (int i = 0; has("sends") && i < 900; i++) send(member->addr, 0, REPLY, "1", "");
  for (int i = 0; has("logs") && i < 550; i++) log->LOG(&member->addr, "here");
  for (int i = 0; has("long") && i < 50; i++) log->LOG(&member->addr, "%3000d", i);
  for (int i = 0; has("burst") && i < 100000; i++) log->LOG(&member->addr, "here");
  for (int i = 0; has("prints") && i < 1000; i++) printf("%70d\\n", i);
  if (has("slow")) for (volatile int i = 0; i < 60000000; i = i + 1) {}
  if (has("leaks")) *(char *)malloc(50000000) = 1;
  if (has("nonsense")) new char[1ull << 40];
  while (has("loops")) {}
  for (int i = 0; has("thrice") && i < 330; i++) thrice();
"""


@pytest.fixture(scope="module")
def habits(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("cpp") / "habits"
    return edited(folder, old="void MP2Node::checkMessages() {\n", new=_HABITS)


@pytest.fixture(scope="module")
def flood(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Each gossip that arrives is passed on to all members."""
    passing = "else { member->inGroup = true; for (auto &to : list) send(to.id, GOSSIP); }"
    folder = tmp_path_factory.mktemp("cpp") / "flood"
    return edited(folder, "MP1Node.cpp", "else member->inGroup = true;", passing)


def failures(folder: Path, key: str, more: str = "") -> list[NodeFailed]:
    return events_of(scenario_of(folder, f"AT 55 CREATE {key} 1\n{more}", 120), NodeFailed)


@pytest.mark.release
def test_a_flood_is_named_with_the_message_that_multiplies(flood: Path) -> None:
    current_grade = current_grade_of(node_code(flood))
    cause, line = current_grade.next, line_of(flood, "for (auto &to", "MP1Node.cpp")
    assert (cause.id, cause.place, cause.tick) == ("flood", f"MP1Node.cpp:{line}", 6)
    growth = "incoming GOSSIP. The number of new messages for each incoming message was 10"
    assert growth in cause.finding
    assert "grew from 6 in tick 1 to 30,000 in tick 6" in cause.finding
    assert "in live runs" in current_grade.heading


def test_a_flood_stops_all_peers_in_the_same_way_each_time(flood: Path) -> None:
    scenario = scenario_of(flood, "AT 40 RESTART 1", peers=10)
    first, again = (events_of(scenario, NodeFailed, PeerFailed) for _ in range(2))
    assert first == again
    crashes = [(event.tick, event.peer) for event in first if isinstance(event, PeerFailed)]
    assert sorted(crashes) == [*((6, peer) for peer in range(1, 11)), (40, 1)]
    assert find_memory_dependence(scenario) is None
    stop = Recording(RunInputs.of(scenario), None).stop_at_crash()
    assert stop.location == f"MP1Node.cpp:{first[0].line}"


@pytest.mark.parametrize(
    ("key", "limit"),
    [
        ("sends", "messages"),
        pytest.param("thrice", "messages", marks=pytest.mark.release),
        ("logs", "log"),
        pytest.param("long", "log", marks=pytest.mark.release),
        ("burst", "log"),
        ("slow", "time"),
        ("leaks", "memory"),
    ],
)
def test_exceeding_a_limit_stops_the_run_and_names_the_line(
    habits: Path, key: str, limit: str
) -> None:
    stops = failures(habits, key)
    assert {(stop.limit, stop.line) for stop in stops} == {(limit, line_of(habits, f'"{key}"'))}
    assert sorted(stop.peer for stop in stops) == [1, 2, 3, 4, 5]


def test_run_below_the_limits_or_under_older_rules_is_not_stopped(habits: Path) -> None:
    assert failures(habits, "chatty") == failures(habits, "sends", "RULES: 9") == []


def test_an_allocation_of_a_nonsensical_size_is_an_ordinary_crash(habits: Path) -> None:
    assert [failure.limit for failure in failures(habits, "nonsense")] == [None] * 3


@pytest.mark.release
def test_the_second_endless_loop_stops_the_run(habits: Path) -> None:
    first, *others = failures(habits, "loops")
    assert (first.line, first.limit) == (line_of(habits, '"loops"'), None)
    assert "never ends" in first.error
    assert [stop.limit for stop in others] == ["time"] * 4


def test_excessive_output_is_truncated_without_stopping_the_run(habits: Path) -> None:
    events = events_of(scenario_of(habits, "AT 55 CREATE prints 1", 250), NodeFailed, NodePrinted)
    assert {type(event) for event in events} == {NodePrinted}
    assert 20_000 < len(events) < 100_000
