"""Each registered kind of sentence occurs in some run, so that no check is idle.

If a change of the product removes a kind, remove its check. If it only changes a run, find another.
"""

import pytest
from tests.facts.cases import (
    BY_NAME,
    Store,
    cpp_store,
    draw_case,
    edited_example,
    python_store,
    read_test,
    write_case,
)
from tests.facts.sentences import FACT_MODULES, MET
from tests.facts.trial import grade_in_process, list_problems
from tests.facts.truth import Truth
from tests.peers.cpp.conftest import compiler  # noqa: F401

pytestmark = pytest.mark.slow

#: `tests/browser` has the runs for the sentences of the page.
MODULES = {"audit", "guarantees", "limits", "result"}
#: Generated runs that together have most kinds.
SEEDS = {
    "built-in": [36, 50, 53, 58, 400095],
    "built-in with a bug": [33, 37, 42, 55],
    "Python": [100017, 100073, 32, 38, 39, 49, 54, 58],
    "Python with its own table": [60, 65, 400042],
    "Python without repair": [100023, 100050, 33, 34, 37, 47],
    "Python that repairs old values": [31, 48],
    "Python that raises": [35],
    "Python with a slow detector": [85, 100011, 100029],
    "C++": [20, 500005],
    "C++ without repair": [41, 100006, 100013, 100021, 500006],
    "C++ that repairs some keys": [100019, 400003],
}
_ASK = "        self.answers[client] = {}\n"
_IGNORE = "        if len(key) > 3:\n            return\n"
_DEAF = '        if self.id == 2 and kind == "read":\n            return\n'
_ASK_TO_READ = 'self.ask(client, "read", key)'
_READ_LOCALLY = "self.reply(client, self.store[key]) if key in self.store else self.refuse(client)"
STORES = BY_NAME | {
    store.name: store
    for store in (
        Store("C++ that crashes", False, cpp_store("table[key] = value", "table.at(key) = value")),
        Store("confirms early", False, python_store("confirms-early")),
        Store("confuses reads", False, python_store("confuses-reads")),
        Store("corrupts copies", False, python_store("repairs-in-capitals")),
        Store("has a deaf peer", False, edited_example("store", _ASK, _DEAF + _ASK)),
        Store("reads locally", False, edited_example("store", _ASK_TO_READ, _READ_LOCALLY)),
        Store("hasty", False, edited_example("gossip", "T_CLEANUP = 20", "T_CLEANUP = 1")),
        Store("a little hasty", False, edited_example("gossip", "CLEANUP = 20", "CLEANUP = 3")),
        Store("ignores large keys", False, edited_example("store", _ASK, _IGNORE + _ASK)),
        Store("ignores updates", False, python_store("ignores-updates")),
        Store("never answers", False, edited_example("store", "QUORUM = 2", "QUORUM = 4")),
        Store("raises in reads", False, edited_example("store", "= self.store[key]", "= {}[key]")),
    )
}
NO_KEYS = "MAX_NNB: 4\nTICKS: 150\n"
SINGLE_FAILURE = "MAX_NNB: 10\nSINGLE_FAILURE: 1\nTICKS: 200\n"
LOSS_TEST = read_test("msgdropsinglefailure") + "SEED: 300017\n"
ONE_KEY = "MAX_NNB: 5\nTICKS: 250\nAT 60 CREATE tea green\n"
READ_AGAIN = ONE_KEY + "AT 190 READ tea\n"
UPDATE_AND_READ = ONE_KEY + "AT 90 UPDATE tea black\nAT 110 READ tea\n"
OVERWRITTEN = UPDATE_AND_READ + "AT 120 FAIL REPLICAS 1 tea\nAT 230 UPDATE tea white\n"
SHORT_TIMEOUT = ONE_KEY + "OPERATION_TIMEOUT: 3\nAT 100 UPDATE tea a\n"
EARLY_READ = "MAX_NNB: 3\nTICKS: 250\nAT 60 CREATE tea green\nAT 82 READ tea VIA 3\n"
OUTAGE = ["AT 80 FAIL 1", "AT 80 FAIL 2", "AT 95 RESTART 2 KEEP"]
RACING_UPDATES = "MAX_NNB: 5\nTICKS: 220\nAT 60 CREATE k v0\n" + "".join(
    f"AT 80 UPDATE k v{peer} VIA {peer}\n" for peer in (4, 1, 2)
)
CREATE_TEST = "MAX_NNB: 10\nCRUD_TEST: CREATE\nKEYS: 12\n"
#: Runs for the kinds that are rare in generated runs: the store, the scenario, and the clicks.
EXAMPLES = [
    ("confirms early", ONE_KEY + "AT 90 UPDATE jam red\n", []),
    ("confuses reads", CREATE_TEST, []),
    ("corrupts copies", ONE_KEY, ["AT 80 FAIL REPLICAS 1 tea"]),
    ("corrupts copies", READ_AGAIN, ["AT 80 FAIL REPLICAS 2 tea"]),
    ("has a deaf peer", ONE_KEY, ["AT 80 FAIL 3"]),
    ("has a deaf peer", CREATE_TEST, ["AT 150 FAIL 3", "AT 400 LEAVE 2"]),
    ("Python that repairs old values", OVERWRITTEN, []),
    ("reads locally", ONE_KEY, []),
    ("C++ that crashes", ONE_KEY, []),
    ("C++", SHORT_TIMEOUT, ["AT 95 DELAY 2 UNTIL 110"]),
    ("hasty", SINGLE_FAILURE, []),
    ("a little hasty", LOSS_TEST, ["AT 247 FAIL 10"]),
    ("hasty", "MAX_NNB: 10\nSINGLE_FAILURE: 0\nTICKS: 200\n", []),
    ("hasty", SINGLE_FAILURE, ["AT 60 DROP 0.3 UNTIL 70"]),
    ("Python with a slow detector", SINGLE_FAILURE, []),
    ("Python with a slow detector", NO_KEYS, ["AT 30 FAIL 2"]),
    ("never answers", READ_AGAIN, []),
    ("ignores updates", UPDATE_AND_READ, ["AT 80 DUPLICATE 0.3 UNTIL 130"]),
    ("raises in reads", ONE_KEY, ["AT 80 FAIL BYSTANDER tea"]),
    ("raises in reads", "MAX_NNB: 10\nCRUD_TEST: READ\nKEYS: 3\n", []),
    ("built-in", ONE_KEY, ["AT 245 FAIL REPLICAS 1 tea"]),
    ("built-in", ONE_KEY, ["AT 227 FAIL REPLICAS 1 tea"]),
    ("ignores large keys", ONE_KEY + "AT 190 READ coffee\n", []),
    ("never answers", ONE_KEY, ["AT 50 DUPLICATE 0.3"]),
    ("never answers", ONE_KEY, ["AT 50 DUPLICATE 0.3 UNTIL 80"]),
    ("Python", READ_AGAIN, ["AT 80 FAIL 2", "AT 80 FAIL 5", "AT 85 RESTART 2", "AT 85 RESTART 5"]),
    ("Python without repair", CREATE_TEST, ["AT 200 FAIL 2", "AT 205 RESTART 2"]),
    ("built-in", EARLY_READ, ["AT 20 PAUSE 1 UNTIL 22", *OUTAGE]),
    ("C++", RACING_UPDATES, []),
    ("built-in", NO_KEYS, []),
    ("built-in", SHORT_TIMEOUT + "AT 90 FAIL BYSTANDER tea\n", []),
    ("built-in", "MAX_NNB: 2\nTICKS: 200\n", ["AT 61 FAIL 1", "AT 158 LEAVE 2"]),
    ("built-in", NO_KEYS + "AT 60 HEAL\n", []),
    ("built-in", SHORT_TIMEOUT, ["AT 90 FAIL BYSTANDER tea"]),
    ("C++", ONE_KEY + "AT 200 READ tea VIA 2\n", ["AT 70 CUT BETWEEN 2 AND OTHERS UNTIL 110"]),
]


@pytest.mark.posix("C++")
@pytest.mark.release
def test_each_kind_of_sentence_occurs_in_a_run_and_is_true(tmp_path):
    codes = {}
    for name in {*SEEDS, *(example[0] for example in EXAMPLES)}:
        (tmp_path / name).mkdir()
        codes[name] = STORES[name].write(tmp_path / name)
    cases = [draw_case(STORES[name], codes[name], seed) for name in SEEDS for seed in SEEDS[name]]
    cases += [write_case(STORES[name], codes[name], text, lines) for name, text, lines in EXAMPLES]

    met_before = MET.copy()
    problems = [
        f"{case}{problem}"
        for case in cases
        for problem in list_problems(
            case, grade_in_process(case), Truth(case.scenario, case.clicks)
        )
    ]
    assert problems == []
    kinds = {kind for kind, module in FACT_MODULES.items() if module in MODULES}
    assert kinds - (MET - met_before).keys() == set()
