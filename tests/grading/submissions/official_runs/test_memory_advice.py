"""A memory error without a crash leads the advice, but only if it costs the points."""

import shutil
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.grading.submissions.official_runs.test_confirmation import (
    mp1_with_framework,
    store_with_framework,
)
from tests.peers.cpp.conftest import edited, line_of

from ringscope.checking.result.campaign import grade_seed
from ringscope.grading.submissions.current_grade import Standing, current_grade_in
from ringscope.grading.submissions.official_runs.confirm import Confirmer
from ringscope.grading.submissions.programs.seeded_program import SeededProgram
from ringscope.peers.cpp.memory_repairs import find_oversized_copies
from ringscope.simulation import cpp_memory
from ringscope.simulation.scenario.with_node import course_scenarios, node_code

#: An edit, as (file, old text, new text).
Edit = tuple[str, str, str]

MP1 = "MP1Node.cpp"
MP2 = "MP2Node.cpp"
SENDS_TEXT = '  net->ENsend(&member->addr, &to, head + "::" + first + "::" + second);'
READS_TEXT = "string text((char *)message.elt, message.size);"
COUNTS_REPLY = 'if (type == REPLY) count(id, first == "1", second);'

#: A read past a buffer by `memcpy`, a use after free, and an unset value that picks a target.
HARMLESS_ERRORS = [
    (
        MP1,
        "  member->inited = true,",
        "  char *name = new char[5], copy[16];\n"
        "  memcpy(copy, name, 9 + member->bFailed);\n"
        "  delete[] name;\n"
        "  member->inited = true,",
    ),
    (
        MP1,
        "  for (int i = 0; i < par->FANOUT",
        "  int *unset = new int;\n"
        "  if (*unset & 1) send(list[0].id, GOSSIP);\n"
        "  delete unset;\n"
        "  for (int i = 0; i < par->FANOUT",
    ),
    (
        MP2,
        "    free(message.elt);",
        "    free(message.elt);\n    volatile char first_byte = *(char *)message.elt;",
    ),
]
DECLARES_PARCEL = (
    MP2,
    "void MP2Node::send",
    "struct Parcel { string head, key; };\nvoid MP2Node::send",
)
#: The bytes of a `Parcel` follow the text of each message. Its strings point into the original.
READS_PARCEL = (
    MP2,
    READS_TEXT,
    "string text((char *)message.elt, message.size - sizeof(Parcel));\n"
    "    Parcel *parcel = (Parcel *)((char *)message.elt + text.size());\n"
    '    text = parcel->head.empty() ? text : text.substr(0, text.find("@")) + parcel->key + text.substr(text.find("@") + 1);',  # noqa: E501
)
SENDS_PARCEL = (
    '  if (type == CREATE) parcel->head = "key", parcel->key = first, first = "@";\n'
    '  string text = head + "::" + first + "::" + second;\n'
    "  net->ENsend(&member->addr, &to, text + string((char *)parcel, sizeof *parcel));\n"
)
SENDS_DELETED_PARCEL = [
    DECLARES_PARCEL,
    READS_PARCEL,
    (MP2, SENDS_TEXT, f"  Parcel *parcel = new Parcel;\n{SENDS_PARCEL}  delete parcel;"),
]
SENDS_LOCAL_PARCEL = [
    DECLARES_PARCEL,
    READS_PARCEL,
    (MP2, SENDS_TEXT, f"  Parcel local;\n  Parcel *parcel = &local;\n{SENDS_PARCEL}"),
]
#: As in the course, only a REPLY has `success`. A large `Message` is fresh from the system, so
#: the unset field is false in the official runs.
TESTS_UNSET_SUCCESS = [
    (
        MP2,
        "void MP2Node::send",
        "const int READREPLY = 5;\n"
        "struct Message { char unused[1 << 17]; int type; string value; bool success; };\n"
        "void MP2Node::send",
    ),
    (
        MP2,
        COUNTS_REPLY,
        "if (type == REPLY) {\n"
        "      Message *reply = new Message;\n"
        "      reply->type = pending.count(id) && pending[id].type == READ ? READREPLY : REPLY;\n"
        "      reply->value = second;\n"
        '      if (reply->type == REPLY) reply->success = first == "1";\n'
        "      string value;\n"
        "      if (reply->success == true) value = reply->value;\n"
        '      count(id, first == "1", value);\n'
        "    }",
    ),
]
#: The flag is in a large block, which is fresh from the system, and so false in the official runs.
TESTS_UNSET_FLAG = (
    MP2,
    "  if (!pending.count(id)) return;",
    "  static bool *is_open = new bool[1 << 20];\n"
    "  if (*is_open == false || !pending.count(id)) return;",
)
COPIES_TOO_MUCH = (
    MP2,
    "  pending[++g_transID] = {type, key, value, par->getcurrtime(), 0, 0};",
    "  struct { int ticks; int limit; } timer = {par->getcurrtime(), -1};\n"
    "  long began;\n"
    "  memcpy(&began, &timer.ticks, sizeof(long));\n"
    "  pending[++g_transID] = {type, key, value, int(max(began, 0L)), 0, 0};",
)
#: Even if the freed memory is kept, it has the entry of the wrong peer.
LOGS_ERASED_ENTRY = (
    MP1,
    "      Address address(list[i].id);\n"
    "      log->logNodeRemove(&member->addr, &address);\n"
    "      list.erase(list.begin() + i);\n",
    "      int *id = &list[0].id;\n"
    "      list.erase(list.begin() + i), list.shrink_to_fit();\n"
    "      Address address(*id);\n"
    "      log->logNodeRemove(&member->addr, &address);\n",
)
#: A harmless use of an unset value in the store, which begins before the first operation.
COUNTS_UNSET_VALUE = (
    MP2,
    "void MP2Node::updateRing() {",
    "void MP2Node::updateRing() {\n"
    "  static int *unused = new int, odd = 0;\n"
    "  if (*unused & 1) odd++;",
)
JOINS_IF_UNSET_FLAG = (
    MP1,
    "else member->inGroup = true;",
    "else { static bool *may_join = new bool[1 << 20]; if (*may_join) member->inGroup = true; }",
)
NEEDS_FOUR_REPLIES = MP2, "open.no) < 2", "open.no) < 4"


def store_with(folder: Path, *edits: Edit) -> Path:
    store_with_framework(folder)
    for edit in edits:
        edited(folder, *edit)
    return folder


def confirmed(folder: Path, name: str = "create") -> Standing:
    scenarios = [s for s in course_scenarios(node_code(folder)) if s.name == name]
    live = current_grade_in(scenarios, grade_seed(scenarios, scenarios[0].seed))
    *_, last = Confirmer(live, scenarios, [live.seed]).run(folder)
    assert last.confirmation.state == "failed"
    return last


def assert_blames(current_grade: Standing, folder: Path, text: str) -> None:
    cause = current_grade.next
    assert (cause.id, cause.place) == ("memory-error", f"{MP2}:{line_of(folder, text)}"), cause
    assert cause.place not in [warning.place for warning in current_grade.warnings]


@pytest.fixture
def shorten_lists_of_seeds() -> None:
    """Keep all seeds here, because a memory error may cost points in only some runs."""


@pytest.fixture
def no_valgrind(monkeypatch: pytest.MonkeyPatch) -> None:
    which = shutil.which

    def find_other(name: str, *arguments: object, **options: object) -> str | None:
        return None if name == "valgrind" else which(name, *arguments, **options)

    monkeypatch.setattr(cpp_memory.shutil, "which", find_other)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.usefixtures("no_valgrind")
@pytest.mark.parametrize(
    ("edits", "scenario", "line"),
    [
        ([*SENDS_DELETED_PARCEL, *HARMLESS_ERRORS], "delete", "delete parcel"),
        (SENDS_LOCAL_PARCEL, "delete", "Parcel local"),
        (TESTS_UNSET_SUCCESS, "read", "reply->success == true"),
        ([COPIES_TOO_MUCH], "create", "memcpy"),
        ([(MP2, READS_TEXT, "string text((char *)message.elt);")], "read", "string text("),
    ],
    ids=["deleted", "local", "success", "copy", "unterminated"],
)
def test_memory_error_that_costs_points_leads_without_valgrind(
    tmp_path: Path, edits: list[Edit], scenario: str, line: str
) -> None:
    folder = store_with(tmp_path / "mine", *edits)
    assert_blames(confirmed(folder, scenario), folder, line)


@pytest.mark.release
@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("valgrind"), reason="needs valgrind")
def test_valgrind_names_the_unset_value_that_decides_a_check(tmp_path: Path) -> None:
    folder = store_with(tmp_path / "mine", TESTS_UNSET_FLAG, HARMLESS_ERRORS[1])
    assert_blames(confirmed(folder), folder, "*is_open == false")


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("valgrind"), reason="needs valgrind")
@pytest.mark.release
def test_one_of_several_unset_values_is_only_a_warning(tmp_path: Path) -> None:
    folder = store_with(tmp_path / "mine", TESTS_UNSET_FLAG, COUNTS_UNSET_VALUE)
    current_grade = confirmed(folder)
    locations = {f"{MP2}:{line_of(folder, text)}" for text in ("*is_open == false", "*unused & 1")}
    assert current_grade.next.id == "quorum-ignored"
    assert {warning.place for warning in current_grade.warnings} == locations


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("valgrind"), reason="needs valgrind")
@pytest.mark.release
def test_unset_value_in_the_store_does_not_displace_advice_on_mp1(tmp_path: Path) -> None:
    folder = store_with(tmp_path / "mine", JOINS_IF_UNSET_FLAG, COUNTS_UNSET_VALUE)
    current_grade = confirmed(folder)
    assert current_grade.next.id == "not-in-group"
    assert current_grade.warnings[0].place == f"{MP1}:{line_of(folder, 'may_join', MP1)}"


@pytest.mark.release
@pytest.mark.slow
@pytest.mark.usefixtures("no_valgrind")
def test_unset_value_without_a_known_line_keeps_the_advice(tmp_path: Path) -> None:
    cause = confirmed(store_with(tmp_path / "mine", TESTS_UNSET_FLAG)).next
    assert (cause.id, "valgrind" in cause.finding) == ("quorum-ignored", True)


@pytest.mark.release
@pytest.mark.slow
def test_harmless_memory_errors_do_not_displace_a_logic_bug(tmp_path: Path) -> None:
    harmless_copy = MP2, "  string head", "  long wide;\n  memcpy(&wide, &id, 8);\n  string head"
    folder = store_with(tmp_path / "mine", NEEDS_FOUR_REPLIES, harmless_copy, *HARMLESS_ERRORS)
    current_grade = confirmed(folder)
    assert (current_grade.next.id, list(current_grade.warnings)) == ("quorum-ignored", [])


@pytest.mark.slow
@pytest.mark.release
def test_failure_without_a_sign_of_memory_trouble_needs_no_further_build(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delattr(SeededProgram, "run_sanitized")
    monkeypatch.delattr(SeededProgram, "run_edited")
    assert confirmed(store_with(tmp_path / "mine", NEEDS_FOUR_REPLIES)).next.id == "quorum-ignored"


@pytest.mark.slow
@pytest.mark.release
def test_grade_does_not_repeat_the_memory_advice_as_a_warning(
    invoke: Invoke, tmp_path: Path
) -> None:
    folder = store_with(tmp_path / "mine", *SENDS_DELETED_PARCEL)
    result = invoke("grade", "delete", "--node", "mine")
    assert f"({MP2}:{line_of(folder, 'delete parcel')})" in result.stdout.splitlines()[0]
    [scenario] = [s for s in course_scenarios(node_code(folder)) if s.name == "delete"]
    warning = cpp_memory.examine_memory(scenario)
    assert warning
    assert warning not in result.stderr


@pytest.mark.parametrize(
    ("call", "is_oversized"),
    [
        ("memcpy(out, &node->counter, sizeof(long))", True),
        ("std::memcpy((char *)(out + 1), (char *)&(node->counter), sizeof(node->beat))", True),
        ("memcpy(&port, out, 4)", True),
        ("memcpy(out, &node->counter, sizeof(int))", False),
        ("memcpy(out, &node->beat, sizeof(unsigned long long))", False),
        ("memcpy(out, &node->addr, sizeof(long))", False),
        ("memcpy(&node->addr[4], &port, sizeof(short))", False),
    ],
)
def test_memcpy_is_oversized_only_if_it_exceeds_an_integer(call: str, is_oversized: bool) -> None:
    texts = {
        "Node.h": "struct Node { char addr[6]; int nnb, counter; long beat; int port; };",
        "Node.cpp": f"void pack(Node *node, char *out) {{ short port; {call}; }}",
    }
    assert bool(find_oversized_copies(texts, ["Node.cpp"])) == is_oversized


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.skipif(not shutil.which("valgrind"), reason="needs valgrind")
def test_error_that_begins_at_the_broken_step_leads_without_a_repair(tmp_path: Path) -> None:
    folder = edited(mp1_with_framework(tmp_path / "mine"), *LOGS_ERASED_ENTRY)
    cause = confirmed(folder, "singlefailure").next
    line = line_of(folder, "shrink_to_fit", MP1)
    assert (cause.id, cause.place) == ("memory-error", f"{MP1}:{line}")
