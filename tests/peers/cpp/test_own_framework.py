"""A framework may be smaller than the course's: it lacks only the features that need more."""

import re
import shutil
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.peers.cpp.conftest import edited, events_of, scenario_of

from ringscope import ScenarioError
from ringscope.events import OperationEnded
from ringscope.peers.cpp.variables import ListEntry
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import node_code

pytestmark = pytest.mark.slow

CLIENTS = "AT 60 CREATE tea green\nAT 70 READ tea"
ON_GOSSIP = f"MEMBERSHIP: GOSSIP\n{CLIENTS}"
NO_ADDRESS = {"  Address addr;": "  Address own;", "member->addr": "member->own"}
#: Each is what it replaces in all files of the solution.
TOO_SMALL_FOR_GOSSIP = {
    "no address": NO_ADDRESS,
    "an entry needs arguments": {
        "  long heartbeat, timestamp;": "  long heartbeat, timestamp;\n"
        "  MemberListEntry(int id, long beat, long at = 0) : id(id), heartbeat(beat), timestamp(at) {}",  # noqa: E501
        "  MemberListEntry entries[20];": "  union { MemberListEntry entries[20]; };\n  Gossip() {}",  # noqa: E501
    },
    "a list of its own": {
        "struct Member {": "struct Rows : vector<MemberListEntry> { void clear() = delete; };\n"
        "struct Member {",
        "vector<MemberListEntry> memberList": "Rows memberList",
    },
}
#: Other types, and names that the driver has, too.
UNUSUAL = {
    "struct Member {": """enum class Beat { only = 7 };
template <class Any> void set_heartbeat(Any &, int) { throw 1; }
template <class Any> long timestamp_of(Any &, int) { throw 1; }
#define M 9
struct Member {
  Beat heartbeat = Beat::only;""",
    "bool inited = false, inGroup = false,": "size_t inGroup = 0;\n  bool inited = false,",
}


def rewritten(folder: Path, changes: dict[str, str]) -> Path:
    texts = {file: file.read_text("utf-8") for file in edited(folder).iterdir()}
    for old, new in changes.items():
        assert any(old in text for text in texts.values())
        texts = {file: text.replace(old, new) for file, text in texts.items()}
    for file, text in texts.items():
        file.write_text(text, "utf-8")
    return folder


def outcomes(folder: Path, timeline: str) -> list[str]:
    return [ended.outcome for ended in events_of(scenario_of(folder, timeline), OperationEnded)]


@pytest.mark.parametrize(
    "name",
    [
        "no address",
        pytest.param("an entry needs arguments", marks=pytest.mark.release),
        pytest.param("a list of its own", marks=pytest.mark.release),
    ],
)
def test_store_with_a_minimal_framework_runs_only_with_its_own_mp1(tmp_path: Path, name) -> None:
    folder = rewritten(tmp_path / "mine", TOO_SMALL_FOR_GOSSIP[name])
    assert outcomes(folder, CLIENTS) == ["success", "success"]
    with pytest.raises(ScenarioError, match="mine cannot run with a built-in membership"):
        outcomes(folder, ON_GOSSIP)


@pytest.mark.parametrize("command", ["run", "grade", "hunt", "verify"])
def test_commands_refuse_a_built_in_membership_for_a_minimal_framework(
    invoke: Invoke, tmp_path: Path, command
) -> None:
    rewritten(tmp_path / "mine", NO_ADDRESS)
    result = invoke(command, "mine/", "--membership", "gossip")
    assert result.exit_code == 2
    assert re.fullmatch(
        r"Error: mine cannot run with .* its own MP1", result.stderr.splitlines()[-1]
    )


def test_unusual_types_and_names_cost_no_feature(tmp_path: Path) -> None:
    folder = rewritten(tmp_path / "mine", UNUSUAL)
    assert outcomes(folder, CLIENTS) == outcomes(folder, ON_GOSSIP) == ["success", "success"]
    cluster = RunInputs.of(scenario_of(folder, ON_GOSSIP), None).cluster()
    for _ in range(60):
        cluster.step()
    seen = cluster.hosting.variables(60, 1)
    assert (seen.in_group, seen.heartbeat, seen.members[0]) == (True, 7, ListEntry(1, 59, 59))


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("make"), reason="needs make")
def test_build_falls_back_to_cpp11_only_if_the_makefile_names_no_standard(tmp_path: Path) -> None:
    folder = rewritten(tmp_path / "mine", {" -std=c++11": ""})
    assert "-std=gnu++17" in node_code(folder).describe_build()
    assert not node_code(folder).review.errors

    edited(folder, old="const int TIMEOUT", new="void old() throw(int);\nconst int TIMEOUT")
    assert outcomes(folder, CLIENTS) == ["success", "success"]
    assert "-std=c++11" in node_code(folder).describe_build()
    assert "MP2Node.cpp:3" in str(node_code(folder).review.errors[0])

    edited(folder, "Makefile", "-Wall", "-Wall -std=c++17")
    with pytest.raises(ScenarioError, match=r"MP2Node\.cpp:3"):
        node_code(folder).prepare()
