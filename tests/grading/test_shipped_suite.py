"""The shipped suite finds a bug wherever the store puts its keys."""

import pytest

import ringscope as rs
from ringscope.support.testcases import NODES_DIR, SUITE_DIR

STALE_REPLICA = SUITE_DIR / "07-stale-replica.conf"
JOIN = SUITE_DIR / "10-join.conf"
#: The example `store` with other replicas, and with the `change` of a method or two.
STORE = """
class Changed(Store):
    def replicas(self, key):
        return super().replicas(key + "{salt}")
{change}
"""
TRUSTS_ONE_ANSWER = """
    def read(self, client, key):
        self.ask(client, "read", key)
        self.reads = [*getattr(self, "reads", []), client]

    def on_answer(self, sender, client, ok, value):
        if client not in getattr(self, "reads", []):
            return super().on_answer(sender, client, ok, value)
        self.answers[client][sender] = value
        if len(self.answers[client]) == 3:
            values = [value for value in self.answers[client].values() if value]
            self.reply(client, values[min({position}, len(values) - 1)])
"""
REFUSES_AT_ONCE = """
    def on_answer(self, sender, client, ok, value):
        if ok:
            super().on_answer(sender, client, ok, value)
        elif self.answers.pop(client, None) is not None:
            self.refuse(client)
"""
REMEMBERS_REPLICAS = """
    def ask(self, client, kind, key, value=None):
        self.known = {key: self.replicas(key), **getattr(self, "known", {})}
        self.answers[client] = {}
        self.send(self.known[key], "request", client=client, kind=kind, key=key, value=value)
"""


def outcome_of(test, folder, change, salt=""):
    example = (NODES_DIR / "store.py").read_text("utf-8")
    node = folder / "changed.py"
    node.write_text(example + STORE.format(salt=salt, change=change), "utf-8")
    [cell] = rs.grade(test, node=[node]).suite.cells
    return cell.outcome, cell.points


def test_each_peer_misses_an_update_of_one_key_and_some_creates():
    lines = [line.split() for line in STALE_REPLICA.read_text("utf-8").splitlines()]
    cuts = [(words[1], words[4], int(words[6])) for words in lines if words[2:3] == ["CUT"]]
    assert sorted(target for _, _, target in cuts) == list(range(1, 11))
    for tick, source, target in cuts:
        writes = [
            words[2:4] for words in lines if words[1:2] == [tick] and words[5:7] == ["VIA", source]
        ]
        assert int(source) != target
        assert ["UPDATE", "tea"] in writes
        assert "CREATE" in (kind for kind, _ in writes)


@pytest.mark.slow
@pytest.mark.parametrize(("position", "salt"), [(0, "a"), (1, "b"), (2, "c")])
def test_store_that_trusts_one_answer_to_a_read_fails(tmp_path, position, salt):
    change = TRUSTS_ONE_ANSWER.format(position=position)
    assert outcome_of(STALE_REPLICA, tmp_path, change, salt) == ("failed", 0)


@pytest.mark.slow
def test_store_that_refuses_if_one_replica_lacks_the_key_fails(tmp_path):
    assert outcome_of(STALE_REPLICA, tmp_path, REFUSES_AT_ONCE) == ("failed", 0)


@pytest.mark.slow
def test_store_that_writes_to_the_replicas_from_before_a_join_fails(tmp_path):
    assert outcome_of(JOIN, tmp_path, REMEMBERS_REPLICAS) == ("failed", 0)


@pytest.mark.slow
def test_correct_store_with_other_replicas_passes(tmp_path):
    assert outcome_of(STALE_REPLICA, tmp_path, "", salt="a") == ("passed", 5)
