"""A look into a solution: its variables, the fields of its messages, and a debugger."""

import json
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.peers.cpp.conftest import READ, SOLUTION, edited, events_of, line_of, scenario_of
from tests.server.conftest import application

from ringscope.events import NodeFailed
from ringscope.peers.cpp import layouts
from ringscope.peers.cpp.debugger import debugger_command
from ringscope.peers.cpp.peer import logged_members
from ringscope.server.web.factory import Config
from ringscope.simulation.inputs import RunInputs

pytestmark = pytest.mark.slow
CONF = "MAX_NNB: 5\nTICKS: 70\nAT 55 CREATE tea green VIA 2\nAT 57 FAIL 5\nAT 60 READ null VIA 3\n"


def calls_of(scenario, tick: int) -> list:
    cluster, calls = RunInputs.of(scenario).cluster(), []
    cluster.hosting.watched, cluster.hosting.watcher = [tick], calls.append
    while not cluster.finished:
        cluster.step()
    return calls


@pytest.fixture(scope="module")
def crashing(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The solution in which the key of an operation chooses a way to crash in `send`."""
    mistakes = """  if (first == "null") *(int *)0 = 1;
      if (first == "copy") { Transaction copy = *(Transaction *)8; }
      string head"""
    return edited(tmp_path_factory.mktemp("cpp") / "mine", old="  string head", new=mistakes)


def test_crash_report_lists_the_callers(crashing: Path) -> None:
    [crash] = events_of(scenario_of(crashing, "AT 55 READ null", 60), NodeFailed)
    assert (crash.handler, [(caller.function, caller.line) for caller in crash.callers]) == (
        "send",
        [
            ("ask", line_of(crashing, "g_transID, type")),
            ("clientRead", line_of(crashing, "clientRead")),
        ],
    )
    assert "send was called from ask (MP2Node.cpp:" in crash.text


def test_crash_is_not_located_in_a_compiler_generated_method(crashing: Path) -> None:
    [crash] = events_of(scenario_of(crashing, "AT 55 READ copy", 60), NodeFailed)
    assert (crash.handler, crash.line) == ("send", line_of(crashing, "Transaction copy"))


def test_a_crash_names_a_method_that_fails_to_return_an_object(tmp_path: Path) -> None:
    mistakes = """struct Table { bool has(); char *find(); };
    bool Table::has() {}
    char *Table::find() {}
    void MP2Node::clientRead(string key) { Table().has(); Table().find(); abort(); }"""
    folder = edited(tmp_path / "mine", old=READ, new=mistakes)
    edited(folder, old="  string head", new="  abort();\n  string head")
    timeline = "AT 55 READ a VIA 1\nAT 56 DELETE a VIA 2"
    related, other = events_of(scenario_of(folder, timeline, 60), NodeFailed)
    end = line_of(folder, "Table::find")
    assert f"find can end without `return` (MP2Node.cpp:{end})" in related.text
    assert "`return`" not in other.text


def test_logged_membership_change_has_its_source_line() -> None:
    scenario = scenario_of(SOLUTION, "", 3)
    logged = [change for call in calls_of(scenario, 1) for change in logged_members(call.records)]
    assert {
        (change.is_added, scenario.code.lines.of(change.stack)[0].line) for change in logged
    } == {(True, line_of(SOLUTION, "logNodeAdd", "MP1Node.cpp"))}


def test_messages_show_their_fields() -> None:
    calls = calls_of(scenario_of(SOLUTION, "AT 55 READ tea VIA 2", 56), 55)
    sent = {call.name: call.sent[0] for call in calls if call.sent and not call.handled}
    gossip, read = sent["nodeLoop"], sent["clientRead"]
    fields = gossip[2].contents()
    assert (fields["type"], fields["sender"], fields["count"]) == ("GOSSIP", str(gossip[0]), "5")
    assert fields["entries"].startswith(f"[{{id={gossip[0]}, heartbeat=55, timestamp=55}}, ")
    assert read[2].contents()["text"].endswith("::tea::")


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("llvm-dwarfdump"), reason="needs the tool of macOS")
def test_linux_and_macos_tools_give_the_same_message_layouts(tmp_path: Path, monkeypatch) -> None:
    made = tmp_path / "types.o"
    subprocess.run(
        ["c++", "-gdwarf-4", "-w", "-c", SOLUTION / "MP1Node.cpp", "-o", made], check=True
    )
    of_linux = layouts._layouts_in(made, ["GOSSIP"])
    dumped = subprocess.run(["llvm-dwarfdump", made], capture_output=True, text=True).stdout
    monkeypatch.setattr(layouts, "_dump", lambda compiled: dumped)
    assert layouts._layouts_in(made, ["GOSSIP"]) == of_linux != []


def test_server_shows_variables_a_review_and_the_debug_command(tmp_path: Path, invoke) -> None:
    with application(Config(tmp_path / "instance", files=(edited(tmp_path / "mine"),))) as client:
        run = client.post("/api/runs", json={"scenario": "mine", "tick": 250, "paused": True}).json
        at = f"/api/runs/{run['id']}"
        [key] = client.get(f"{at}/snapshot?after=110").json["keys"]
        peer = key["holders"][0]
        seen = client.get(f"{at}/variables?peer={peer}&after=110").json["variables"]
        assert (seen["member_count"], seen["table"]) == (10, [["coffee", "black"]])
        assert {"id": peer, "heartbeat": 109, "timestamp": 109} in seen["members"]
        last = [client.get(f"{at}/variables?peer={n}&after=250").json for n in range(1, 12)]
        assert sum(answer["variables"] is not None for answer in last) == 9
        review = client.get(f"{at}/review").json
        assert (review["blocking"], len(review["warnings"])) == ([], 1)
        command = shlex.split(client.post(f"{at}/debug").json["command"])
    assert command[-2:] == ["--node", f"{tmp_path}/mine/"]
    result = invoke(*command[1:], "--tick", "100", "--peer", "99", "--debugger", "none")
    assert (result.exit_code, "peer 99 is not running at tick 100" in result.output) == (2, True)


@pytest.mark.parametrize(
    ("words", "complaint"),
    [
        (["read"], "no C++ code to debug"),
        ([str(SOLUTION)], "does not crash in this run"),
        ([str(SOLUTION), "--tick", "3"], "use --tick with --peer"),
        ([str(SOLUTION), "--tick", "250", "--peer", "1"], "choose a tick from 0 to 249"),
        ([str(SOLUTION), "--message", "20s0"], "no message with this id"),
    ],
)
def test_debug_refuses_a_stopping_point_that_does_not_exist(
    invoke: Invoke, words, complaint
) -> None:
    result = invoke("debug", *words, "--debugger", "none")
    assert (result.exit_code, complaint in result.output) == (2, True)


@pytest.mark.release
@pytest.mark.parametrize("name", ["gdb", "lldb"])
def test_a_debugger_stops_at_a_turn_at_a_message_and_at_a_crash(invoke: Invoke, faulty, name):
    if not shutil.which(name):
        pytest.skip(f"needs {name}")
    Path("x.conf").write_text(CONF, "utf-8")

    def printed(expression: str, *where: str) -> str:
        result = invoke("debug", "x.conf", "--node", str(faulty), "--debugger", "none", *where)
        assert result.exit_code == 0, result.output
        more = ["-batch", "-ex"] if name == "gdb" else ["--batch", "--one-line-on-crash", "f", "-o"]
        output = subprocess.run(
            [*debugger_command(name), *more, f"p {expression}"], cwd="runs/debug", text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        ).stdout  # fmt: skip
        if "ptrace" in output or "'A' packet" in output:
            pytest.skip("this machine allows no debugger")
        return output

    now = "par->globaltime * 100 + member->addr.addr[0]"
    turn = printed(now, "--tick", "30", "--peer", "4")
    assert ("MP1Node::nodeLoop" in turn, "= 3004" in turn) == (True, True), turn
    assert "= 5502" in printed(now, "--tick", "55", "--peer", "2")
    assert "= 0" in printed("*(char *)message.elt - '1'", "--message", "55s1")
    assert 'if (key == "null") *none = 1;' in printed("zero")
    launch = json.loads(Path("runs/debug/launch.json").read_text("utf-8"))
    assert all(
        Path(configuration["program"]).is_file() for configuration in launch["configurations"]
    )
    assert launch["configurations"][0]["unknownBreakpointHandling"] == "stop"
