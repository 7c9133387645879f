"""Advice names the first link at which a planted mistake breaks a heartbeat or an operation."""

import re
from pathlib import Path

import pytest
from tests.grading.advice.cpp.test_advice import FIXED, mp1
from tests.peers.cpp.conftest import SOLUTION, assert_heading, edited, line_of

from ringscope.grading.advice import defects, steps
from ringscope.grading.submissions.current_grade import causes_of_check
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario.with_node import course_scenarios, node_code, parse_with_node

ADD, REMOVE = (f"log->logNode{verb}(&memberNode->addr, &address);" for verb in ("Add", "Remove"))
ERASE, NOW = "list.erase(list.begin() + i);", "par->getcurrtime()"
GOSSIP = (
    "  for (int i = 0; i < 3 && !list.empty(); i++) tell(list[rand() % list.size()].id, GOSSIP);"
)
#: Changes that make other protocols of the MP1: it lists itself, or it asks for answers.
OWN_ENTRY = (
    ("{{memberNode->addr.id(), heartbeat}}};", "{}}; message.count = 0;"),
    ("< TFAIL) message", "< TFAIL || entry.id == memberNode->addr.id()) message"),
    ("> TREMOVE", "> TREMOVE && list[i].id != memberNode->addr.id()"),
    ("  heartbeat++;", "  if (!memberNode->heartbeat++) list.push_back({memberNode->addr.id()});"),
)  # fmt: skip
PINGS = (
    ("  for (int i = 0; i < message->count; i++) merge(message->entries[i]);",
     "  for (int i = 0; i < message->count; i++) merge({message->entries[i].id, 0});\n"
     "  if (message->msgType == PING) tell(message->sender, ACK);\n"
     f"  if (message->msgType == ACK) merge({{message->sender, {NOW}}});"),
    ("TFAIL = 5", "TFAIL = 9"),
    (GOSSIP, "  for (auto &entry : list) tell(entry.id, PING);"),
)  # fmt: skip

#: By lost check, link and defect: words of the finding, what the heading names, and the changes.
IN_MP1 = {
    "single.join joined silent-introducer": (
        "but does not answer", "::recvCallBack",
        (", tell(message->sender, JOINREP)", ""), (GOSSIP, "")),
    "single.join joined answer-astray": (
        "JOINREP only to peer 1", "JOINREQ)",
        ("tell(message->sender, JOINREP)", "tell(1, JOINREP)")),
    "single.join joined not-in-group": (
        "gets JOINREP from peer 1", "::recvCallBack", ("inGroup = true", "inGroup = false")),
    "single.accuracy raised not-raised": (
        "no increasing counter", "::nodeLoopOps",
        ("heartbeat++;", "")),
    "single.accuracy raised own-entry": ("the entry for itself", "::nodeLoopOps", *OWN_ENTRY),
    "single.completeness raised raised-by-others": (
        "own heartbeat has only reached", "::nodeLoopOps",
        ("  heartbeat++;", "  heartbeat = ++memberNode->heartbeat;\n"
         f"  for (auto &entry : list) entry.heartbeat++, entry.timestamp = {NOW};")),
    "single.join sent no-heartbeats": (
        "only to itself", "",
        ("list[rand() % list.size()].id", "memberNode->addr.id()")),
    "single.accuracy sent not-carried": (
        "that number is not in the GOSSIP", "",
        ("  heartbeat++;", "  memberNode->heartbeat += 100;")),
    "single.join sent left-out": (
        "This message leaves out peer", "",
        ("if (par->getcurrtime() - entry.timestamp < TFAIL)", "if (0)")),
    "single.accuracy sent few-targets": (
        "From then until tick", "",
        ("i < 3 && ", f"i < ({NOW} < 20 ? 3 : {NOW} % 4 == 0) && "), ("TFAIL = 5", "TFAIL = 3")),
    "single.join sent few-targets": (
        "peer 3 never gets a message from a peer that already knows about peer 4", "",
        ("  send(to, message);", "  if (to != 3 || type == JOINREP) send(to, message);")),
    "single.accuracy sent refused": (
        "5,000 bytes", "",
        ("  send(to, message);", "  static char big[5000]; Address at(to);"
         f" if ({NOW} > 30) emulNet->ENsend(&at, &at, big, sizeof big);"
         "\n  else send(to, message);")),
    "single.accuracy sent no-ack": (
        "sends ACK only to", "== PING", *PINGS,
        ("tell(message->sender, ACK)", "tell(memberNode->addr.id(), ACK)")),
    "single.accuracy stored as-if-silent": (
        "gets ACK back", "", *PINGS, ("== ACK) merge", "== -1) merge"),
        ("> TREMOVE", "> TREMOVE + list[i].id * 3")),
    "single.accuracy stored not-stored": (
        "Heartbeats are compared in", "heard.heartbeat <",
        ("  heartbeat++;", "  heartbeat = ++memberNode->heartbeat;"),
        ("heard.heartbeat > entry", "heard.heartbeat < entry")),
    "single.accuracy stored old-timestamp": (
        ", replacing", "::merge",
        ("entry = heard;", "entry.heartbeat = heard.heartbeat;")),
    "single.completeness stored kept-fresh": (
        "changes from heartbeat", "heard.heartbeat >=",
        ("heard.heartbeat > entry", "heard.heartbeat >= entry")),
    "single.accuracy stored wrong-heartbeat": (
        "own heartbeat has only reached", "::merge",
        ("  heartbeat++;", "  heartbeat = ++memberNode->heartbeat;"),
        ("entry = heard;", "entry = heard, entry.heartbeat += 300;")),
    "single.join stored member-not-stored": (
        "is never added", "::merge",
        ("  memberNode->memberList.push_back",
         "  if (heard.id == 7) return;\n  memberNode->memberList.push_back")),
    "single.join stored overwritten": (
        "Now it contains", "::merge", ("entry.id == heard.id", "entry.id = heard.id")),
    "single.accuracy stored stranger": (
        "the id 0. No peer has this id", "",
        ("i < message->count", "i < message->count + (message->sender == 4)")),
    "single.accuracy stored listed-twice": (
        "adds a second entry", "::merge",
        ("memberNode->inGroup = true;",
         "memberNode->inGroup = true, memberNode->memberList.push_back({1});")),
    "single.accuracy timed-out too-soon": (
        "in the same tick", "< TREMOVE", ("> TREMOVE", "< TREMOVE")),
    "single.completeness timed-out not-timed-out": (
        "does not run on peer", "-TREMOVE", ("> TREMOVE", "< -TREMOVE")),
    "multi.completeness timed-out not-everywhere": (
        "at position 1 of", "", ("> TREMOVE", "> TREMOVE && i"),
        ("memberNode->memberList.push_back(heard);",
         "memberNode->memberList.insert(memberNode->memberList.begin(), heard);")),
    "multi.accuracy removed comes-back": ("and adds peer", "", FIXED[::-1]),
    "multi.accuracy removed not-erased": (
        "is still in the member list of peer", "::nodeLoopOps", (ERASE, "")),
    "multi.accuracy removed wrong-erased": (
        "but keeps the failed peer", "::nodeLoopOps", (ERASE, "list.erase(list.begin());")),
    "single.accuracy removed removed-on-message": (
        "The removal happens while peer", "50",
        ("  MessageHdr *message = (MessageHdr *)data;",
         "  MessageHdr *message = (MessageHdr *)data;\n"
         f"  Address address(message->sender); if ({NOW} == 50) {REMOVE}")),
    "single.join logged join-unlogged": ("never logs this join", "::merge", (ADD, "")),
    "single.join logged wrong-joined": (
        "'Node 3.0.0.0:0 joined", "",
        ("Address address(heard.id);", "Address address(heard.id + 1);")),
    "single.completeness logged removal-unlogged": (
        "does not log this removal", "::nodeLoopOps", (REMOVE, "")),
    "single.completeness logged wrong-removed": (
        "It erases peer 10", "",
        ("Address address(list[i].id);", "Address address(i + 1);")),
    "multi.accuracy logged logged-twice": (
        "the entry is still in the member list", "> TREMOVE",
        (ERASE, f"if ({NOW} - list[i].timestamp > TREMOVE + 1) {ERASE}")),
}  # fmt: skip
REPLY = '  send(from, id, REPLY, ok ? "1" : "0", value);'
COPY = "send(node.nodeAddress, REPAIR, CREATE, pair.first, pair.second)"
IN_MP2 = {
    "create.1 sent empty-ring": (
        "its ring has only 0 members", "::updateRing", ("ring.push_back(Address(entry.id));", ";")),
    "read.1 sent read-not-sent": (
        "clientRead sends nothing", "::clientRead", ('{ ask(READ, key, ""); }', "{}")),
    "create.1 sent wrong-targets": (
        "3 different replicas", "::ask", ("i < 3 &&", "i < 2 &&")),
    "read.1 sent wrong-request": (
        "but the message has the type DELETE",
        "ask(DELETE, key", ("ask(READ, key", "ask(DELETE, key")),
    "delete.1 sent different-rings": (
        "When the key was created, peer", "::updateRing",
        ("  sort(ring.begin(), ring.end());", "")),
    "read.3.2 sent stale-ring": (
        "but it is still in the ring", "",
        ("if (ring.size() == member->memberList.size())", "if (ring.size() == 10)")),
    "read.1 stored read-not-handled": (
        "does not log or send", "",
        ("    else serve(", "    else if (type != READ) serve(")),
    "read.1 stored not-kept": (
        "No peer has a key in its hash table",
        "", ("  else if (ok) table[key] = value;", "")),
    "read.1 stored wrong-copy": (
        "for that key, but the correct value is", "",
        ("table[key] = value;", "table[key] = key;")),
    "update.5 stored wrong-copy": (
        "although the key did not exist", "",
        ("void MP2Node::serve(", "bool has(HashTable *ht, MessageType type, string key) {\n"
         "  return type == UPDATE || ht->hashTable.count(key);\n}\nvoid MP2Node::serve("),
        ("type == CREATE || table.count(key)", "type == CREATE || has(ht, type, key)")),
    "create.1 answered no-replies": ("sends no reply", "", (REPLY, "")),
    "create.1 answered replies-astray": (
        "sends REPLY to", "id, REPLY", ("send(from, id, REPLY", "send(member->addr, id, REPLY")),
    "create.1 answered late-replies": (
        "leaves the request in its queue", "::checkMessages",
        ("while (!member->mp2q", "if (!member->mp2q")),
    "delete.2 answered wrong-reply": (
        "success=1", "::serve", ('ok ? "1" : "0"', '"1"'),
        ('first + "::" + second',
         'first + (type == REPLY || type == DELETE ? "" : "::" + second)')),
    "read.2 counted quorum-ignored": (
        "gets 2 replies", "open.no) < 3", ("open.no) < 2", "open.no) < 3")),
    "read.3.1 counted no-quorum": (
        "gets 1 reply", "open.no) < 1", ("open.no) < 2", "open.no) < 1")),
    "read.3.1 counted no-fail": (
        "logs no result up to tick 275", "< TIMEOUT", ("TIMEOUT = 10", "TIMEOUT = 999")),
    "read.3.1 counted late-results": (
        "until tick 280", "< TIMEOUT", ("TIMEOUT = 10", "TIMEOUT = 55")),
    "create.1 counted shared-number": (
        "is also used for", "", ("pending[++g_transID]", "pending[g_transID]")),
    "delete.2 logged no-refusal": (
        "It should call logDeleteFail", "",
        ("  report(false, ok,", "  if (ok) report(false, ok,")),
    "delete.2 logged false-success": (
        "does not have the key", "type != READ ||",
        ("type == CREATE || table", "type != READ || table")),
    "delete.1 logged false-fail": (
        "although it has the value", "type != DELETE,",
        ("  report(false, ok,", "  report(false, type != DELETE,")),
    "create.1 logged wrong-key": (
        "but the correct key is", 'open.type, ""',
        ("open.type, open.key, value", 'open.type, "", value')),
    "read.2 logged wrong-value": (
        "but the correct value is", 'open.key, ""',
        ("open.type, open.key, value", 'open.type, open.key, ""')),
    "create.1 logged repeated-results": (
        "and again at tick", "", ("  pending.erase(id);", "")),
    "create.1 logged copies-logged": (
        "does not belong to any client operation", "",
        ("if (id == REPAIR) return;",
         "if (id == REPAIR) return report(false, ok, id, type, key, value);"),
        ("::updateRing() {", "::updateRing() {\n  if (par->getcurrtime() == 110) ring.clear();")),
    "read.3.2 repaired not-replaced": (
        "only for client operations", "",
        ("  stabilizationProtocol();", "")),
    "read.3.2 repaired copies-astray": (
        "has been sent only to", "::stabilizationProtocol",
        (COPY, COPY.replace("node.nodeAddress", "member->addr"))),
    "read.3.2 repaired copy-not-kept": (
        "did not store the key", "", ("REPAIR, CREATE", "REPAIR, UPDATE")),
    "read.3.2 repaired copy-spoilt": (
        "without the correct value", "::stabilizationProtocol",
        ("pair.first, pair.second", 'pair.first, "x"')),
    "read.3.2 repaired copy-erased": (
        "but erased it", "",
        ("  for (auto it = pending.begin()",
         "  if (par->getcurrtime() == 260) ht->hashTable.clear();\n"
         "  for (auto it = pending.begin()")),
}  # fmt: skip
#: The only causes that are called certain, since the text of the code or the line proves them.
PROVEN = {"join-unlogged", "removal-unlogged"}


def assert_step(folder: Path, file: str, case: str, words: str, line: str) -> None:
    check, step, defect = case.split()
    scenarios = course_scenarios(node_code(folder))
    scenario = next(test for test in scenarios if test.name.startswith(check.partition(".")[0]))
    (cause,) = causes_of_check(RunInputs.of(scenario), check)
    assert (cause.link, cause.id) == (step, defect), cause.finding
    assert words in cause.finding
    assert_heading(cause, folder, file, line)
    assert (len(cause.reasons) == 1) == (defect in PROVEN)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("case", IN_MP1)
def test_advice_names_the_first_broken_step_of_a_heartbeat(tmp_path, case):
    words, line, *changes = IN_MP1[case]
    folder = mp1(tmp_path, FIXED, *changes)
    if PINGS[0] in changes:
        edited(folder, "MP1Node.h", "GOSSIP }", "PING, ACK }")
    if any("memberNode->heartbeat" in new for _, new in changes):
        edited(folder, "Framework.h", "  Address addr;", "  Address addr;\n  long heartbeat = 0;")
    assert_step(folder, "MP1Node.cpp", case, words, line)


@pytest.mark.slow
@pytest.mark.parametrize("case", IN_MP2)
def test_advice_names_the_first_broken_step_of_an_operation(tmp_path, case):
    words, line, *changes = IN_MP2[case]
    for old, new in changes:
        folder = edited(tmp_path / "mp2", old=old, new=new)
    assert_step(folder, "MP2Node.cpp", case, words, line)


@pytest.mark.slow
def test_advice_blames_the_arrival_step_if_messages_stay_in_the_queue(tmp_path):
    reads_one_message = "if (auto &queue = memberNode->mp1q; !queue.empty())"
    folder = edited(
        mp1(tmp_path, FIXED),
        "MP1Node.h",
        "for (auto &queue = memberNode->mp1q; !queue.empty(); queue.pop())",
        reads_one_message,
    )
    edited(folder, "MP1Node.h", "queue.front().size);", "queue.front().size), queue.pop();")
    inputs = RunInputs.of(course_scenarios(node_code(folder))[0])
    assert [cause.link for cause in causes_of_check(inputs, "single.accuracy")] == ["arrived"]


@pytest.mark.slow
def test_advice_detects_the_return_of_a_peer_that_was_only_marked_as_removed(tmp_path):
    marks = (ERASE, "list[i].heartbeat = -1;"), ("> TREMOVE", "> TREMOVE && list[i].heartbeat >= 0")
    folder, case = mp1(tmp_path, *marks), "multi.accuracy removed comes-back"
    assert_step(folder, "MP1Node.cpp", case, "changes from heartbeat -1", "")


@pytest.mark.slow
def test_step_broken_by_a_fault_is_not_blamed_on_the_code():
    text = course_scenarios(code := node_code(SOLUTION))[0].text + "\nAT 99 DROP 0.9\n"
    causes = causes_of_check(
        RunInputs.of(parse_with_node(text, "create", "create", code)), "create.1"
    )
    assert causes
    assert not any(cause.detector == "operation" or len(cause.reasons) == 1 for cause in causes)


@pytest.mark.slow
def test_advice_blames_a_join_request_without_a_sender_and_not_the_reply(tmp_path):
    folder = edited(
        mp1(tmp_path, FIXED), "MP1Node.h", "{JOINREQ, memberNode->addr.id()}", "{JOINREQ}"
    )
    assert_step(
        folder,
        "MP1Node.h",
        "single.join joined nameless-request",
        "do not contain the id 2",
        "::send",
    )


@pytest.mark.slow
def test_own_entry_that_only_one_peer_neglects_is_not_called_slow_gossip(tmp_path):
    update = (
        "  for (auto &entry : list) if (entry.id == memberNode->addr.id() && entry.id != 3)"
        " entry.heartbeat = memberNode->heartbeat;\n"
    )
    folder = mp1(tmp_path, FIXED, *OWN_ENTRY, (GOSSIP, update + GOSSIP))
    edited(folder, "Framework.h", "  Address addr;", "  Address addr;\n  long heartbeat = 0;")
    assert_step(folder, "MP1Node.cpp", "single.accuracy raised own-entry", "peer 3 has incr", "")


@pytest.mark.slow
def test_correct_log_call_is_not_blamed_for_a_wrong_list_entry(tmp_path):
    folder = mp1(tmp_path, FIXED, ("push_back(heard);", "push_back({heard.id + 48});"))
    assert_step(folder, "MP1Node.cpp", "single.join stored stranger", "the id 50", "")


@pytest.mark.slow
def test_overwritten_list_entry_is_not_reported_as_removed(tmp_path):
    folder = edited(tmp_path / "mp1", "MP1Node.cpp", "entry.id == heard.id", "entry.id = heard.id")
    for file in folder.glob("MP2Node.*"):
        file.unlink()
    assert_step(
        folder, "MP1Node.cpp", "single.join stored overwritten", "Now it contains", "::merge"
    )


@pytest.mark.slow
def test_a_key_that_is_missing_is_followed_back_to_its_create(tmp_path):
    short = "if (type != CREATE || node.nodeAddress.id() != 3) send(node.nodeAddress, g_transID"
    folder = edited(tmp_path / "mp2", old="send(node.nodeAddress, g_transID", new=short)
    (folder / "MP1Node.cpp").unlink()
    runs = RunName(node_code(folder), membership="gossip").course_tests()
    delete = next(run.scenario for run in runs if run.scenario.name == "delete")
    (cause,) = causes_of_check(RunInputs.of(delete), "delete.1")
    assert (cause.id, cause.tick, "the create of" in cause.finding) == ("wrong-targets", 100, True)


def test_each_defect_found_by_a_step_names_its_step():
    texts = (path.read_text("utf-8") for path in Path(steps.__file__).parent.glob("*.py"))
    used = {
        getattr(defects, name)
        for text in texts
        for name in re.findall(r"defects\.([A-Z_]+)\b", text)
    }
    assert len(used) > 50
    assert [defect.id for defect in used if defect.step is None] == []


@pytest.mark.slow
def test_a_log_call_of_mp1_is_found_when_a_test_of_mp2_fails(tmp_path):
    folder = edited(tmp_path / "mp2", "MP1Node.cpp", "TREMOVE = 20", "TREMOVE = 2000")
    read = next(test for test in course_scenarios(node_code(folder)) if test.name == "read")
    cause = causes_of_check(RunInputs.of(read), "read.3.2")[0]
    assert cause.id == defects.NOT_TIMED_OUT.id
    assert "no call to logNodeRemove" not in cause.finding
    assert cause.place == f"MP1Node.cpp:{line_of(folder, '> TREMOVE', 'MP1Node.cpp')}"
