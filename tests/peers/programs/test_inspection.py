"""A program's values are converted to built-in types, and its member list is found and read."""

import sys
from collections import deque
from enum import Enum
from types import ModuleType

import pytest
from tests.peers.programs.virtual import OTHER, as_user, configure, in_thread, outcome

from ringscope.peers.programs.guest.adapter import Program
from ringscope.peers.programs.guest.inspection import MemberLists, plain
from ringscope.peers.programs.guest.threads import SCHEDULER, wait

pytestmark = pytest.mark.usefixtures("guest")
Status = Enum("Status", ["ALIVE", "FAILED"])


@pytest.fixture
def main(monkeypatch):
    """Return the program's main module, which has the classes `Node` and `Members`."""
    module = ModuleType("main")
    monkeypatch.setitem(sys.modules, "__main__", module)
    monkeypatch.setitem(sys.modules, "main", module)
    source = (
        "class Node:\n def __init__(self, **x): vars(self).update(x)\nclass Members(Node): pass"
    )
    vars(module).update(as_user(source))
    return module


def test_a_key_that_cannot_be_hashed_after_its_conversion_becomes_a_string():
    value = {(1, frozenset({2})): "nested", frozenset({3}): "set", (4, 5): "tuple"}
    assert plain(value) == {"(1, {2})": "nested", "{3}": "set", (4, 5): "tuple"}


def test_plain_converts_containers_enums_and_the_users_objects(main):
    value = [None, b"x", Status.ALIVE, deque([(1,)]), {1: 2}.keys(), main.Node(a={2.5}), object()]
    assert plain(value) == [None, b"x", "ALIVE", [(1,)], [1], {"a": {2.5}}, "<object object>"]


def test_plain_turns_what_is_too_deep_into_a_string():
    assert plain([[[1], {2: 3}, {4}, 5], {6: [7]}], 2) == [["[1]", "{2: 3}", "{4}", 5], {6: "[7]"}]


@pytest.mark.parametrize(
    ("value", "listed"),
    [
        (["vm3.example.org", "10.0.0.1:80"], ([1, 3], [])),
        (["10.0.0.21", "110.0.0.2", "vm12", "vm3"], ([3], [])),
        ({"vm1": "alive", "vm2": "SUSPECTED", "vm3": "failed"}, ([1, 2], [2])),
        ({"vm1": Status.FAILED, "vm2": Status.ALIVE}, ([2], [])),
        ({"vm1": {"is_alive": False}, "vm2": {"_failed": False, "sus": True}}, ([2], [2])),
        ([("left", "suspect", "vm1")], ([], [])),
        ([("vm2", "heard from vm3", 1.5)], ([2], [])),
        ([[[[["vm1"]]]], [[[[["vm2"]]]]]], ([1], [])),
        ([1, 2], None),
        ("vm1", None),
    ],
)
def test_a_member_list_is_read_from_names_addresses_and_states(main, value, listed):
    main.members = value
    assert MemberLists("*").read() == ({"members": listed} if listed else {})


def test_on_a_shared_host_members_are_named_by_their_ports(main):
    configure(ports=[[5001], [5002], [5003]])
    main.members = [("localhost", 5001, 5002), "127.0.0.1:5003"]
    assert MemberLists("*").read() == {"members": ([1, 3], [])}


@pytest.mark.parametrize(
    ("name", "labels"),
    [
        ("*", {"peers", "Members.known", "member_ids", "alive (local)"}),
        ("HOSTS", {"HOSTS"}),
        ("Node.others", {"others"}),
        ("known", {"Members.known"}),
        ("alive (local)", {"alive (local)"}),
    ],
)
def test_lists_are_searched_in_modules_objects_and_running_functions(main, name, labels):
    listed = ["vm2"]
    main.HOSTS = main.peers = listed
    inner = main.Members(known=listed, member_ids=[main.Node(host="vm2")], main=main)
    main.node = main.Node(others=listed, inner=inner, peers=["vm3"])
    in_thread(as_user("def run(alive): wait()", wait=wait)["run"], listed)
    assert MemberLists(name).read() == dict.fromkeys(labels, ([2], []))


def test_a_known_list_is_read_at_once_and_new_lists_are_searched_once_a_second(main):
    lists = MemberLists("*")
    assert lists.read() == {}
    main.members = ["vm1"]
    for SCHEDULER.now, found in (0.05, {}), (0.25, {"members": ([1], [])}):
        assert lists.read() == found
    main.members.clear()
    main.peers = ["vm2"]
    for SCHEDULER.now, found in (1.2, {"members": ([], [])}), (1.25, {"peers": ([2], [])}):
        assert lists.read() == found


def test_a_view_may_name_peers_by_number_or_by_address():
    assert MemberLists("").peers_in([0, 3, 4, True, OTHER]) == [2, 3]
    assert MemberLists("").peers_in({1: "x"}) == [1]


def test_the_users_class_knows_the_addresses_and_finds_the_programs_objects(main):
    configure(me=2)
    adapter = Program({"peers": [1, 2, 3], "ports": [[5, 6], [7, 8], [9]]})
    assert adapter._text("{n} {host} {ip} {port}") == "2 vm2.example.org 10.0.0.2 7"
    assert (adapter._text(lambda: "{n}"), adapter._text(lambda: None)) == ("{n}", "")
    assert outcome(adapter._text, lambda: ["join"]) == "TypeError"
    assert Program({"peers": [1, 2], "ports": []}).port == 0
    assert outcome(adapter.find, "Node") == "LookupError"
    main.holder = main.Members()
    assert adapter.find("Node") is main.holder
