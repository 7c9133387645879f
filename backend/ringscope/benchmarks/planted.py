"""Classic replication and lease bugs, each defined as a small edit to a correct ("sound") node."""

from typing import NamedTuple

from ringscope.peers.python.loading.code import from_source
from ringscope.peers.python.loading.files import read_source
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.with_node import scenario_of
from ringscope.support.testcases import NODES_DIR

#: The source file of each correct node, by name.
SOUND = {"raft": NODES_DIR / "raft.py"} | {
    name: NODES_DIR / "benchmark" / f"{name}.py"
    for name in ("paxos", "abd", "lease", "backup", "vr", "snap", "reconf", "dynamo")
}


class PlantedBug(NamedTuple):
    """A known bug that can be inserted into the source of a correct node.

    Attributes:
        what: A description of the bug.
        edits: Maps each piece of correct code to its buggy replacement.
        source: A URL where a similar bug was reported, or "" for a textbook bug.
    """

    what: str
    edits: dict[str, str]
    source: str = ""


#: The next two edits are harmless by themselves, but some bugs only show in combination with them.
_NO_NO_OP = {
    "self.log.append((term, None))": "pass",
    "setdefault(peer, len(self.log) - 1)": "setdefault(peer, len(self.log))",
}
_ONE_ENTRY = {"entries=self.log[index:],": "entries=self.log[index : index + 1],"}
_START = "self.role, self.leader, self.commit_index ="
_FOLLOW = 'self.role, self.leader = "follower", sender'
_OLD_VIEW = 'self.disk["view"] = self.disk["normal"]'
_GITHUB = "https://github.com/"

#: The bugs by name. The first word of a name is the correct node that the bug is inserted into.
BUGS = {
    "raft-figure-8": PlantedBug(
        "A leader commits entries of older terms by counting, and appends no no-op.",
        _NO_NO_OP | {"if self.log[index][0] == self.term:": "if index:"},
    ),
    "raft-log-in-memory": PlantedBug(
        "The log is not on the disk.", {_START: f'self.disk["log"] = [(0, None)]; {_START}'}
    ),
    "raft-no-prev-term": PlantedBug(
        "A follower does not compare the term of the previous entry.",
        {" and self.log[index - 1][0] == prev_term": ""},
    ),
    "raft-truncate": PlantedBug(
        "A late AppendEntries shortens the log.",
        {"if self.log[index : match + 1] != entries:": "if ok:"},
    ),
    "raft-longest-log": PlantedBug(
        "A voter compares only the lengths of the logs.",
        {"last >= self.last_entry()": "last[1] >= self.last_entry()[1]"},
    ),
    "raft-old-reply": PlantedBug(
        "A leader counts a reply to AppendEntries of an earlier term.",
        {'self.role == "leader" and term == self.term': 'self.role == "leader"'},
    ),
    "raft-vote-counts-twice": PlantedBug(
        "A duplicated vote counts twice.",
        {"self.votes.add(sender)": "self.votes.add(len(self.votes))"},
        f"{_GITHUB}microsoft/coyote-samples/issues/8",
    ),
    "raft-old-vote": PlantedBug(
        "A vote of an earlier term counts.",
        {'"candidate" and term == self.term and granted': '"candidate" and granted'},
        f"{_GITHUB}ktoso/akka-raft/issues/45",
    ),
    "raft-forgets-vote": PlantedBug(
        "A peer forgets its vote when it hears of a leader.",
        _NO_NO_OP | {_FOLLOW: f'{_FOLLOW}; self.disk["voted_for"] = None'},
        f"{_GITHUB}ktoso/akka-raft/issues/56",
    ),
    "raft-vote-in-memory": PlantedBug(
        "The vote is not on the disk.",
        {_START: f'self.disk["voted_for"] = None; {_START}'},
        f"{_GITHUB}ktoso/akka-raft/issues/62",
    ),
    "raft-local-read": PlantedBug(
        "A leader answers a read from its own state.",
        {
            'self.submit(client, "read", key, None)': '(self.apply if self.role == "leader" '
            'else self.submit)(client, "read", key, None)'
        },
        f"{_GITHUB}etcd-io/etcd/issues/741",
    ),
    "raft-commits-own-tail": PlantedBug(
        "A follower commits entries beyond those that the leader has just sent.",
        _ONE_ENTRY | {"min(commit, match)": "min(commit, len(self.log) - 1)"},
        f"{_GITHUB}atomix/copycat/issues/265",
    ),
    "raft-reports-own-tail": PlantedBug(
        "A follower reports its last entry as matching, whatever its term.",
        _NO_NO_OP
        | {
            "match=match)": "match=len(self.log) - 1 if ok else match)",
            "[sender] = match + 1": "[sender] = min(match + 1, len(self.log))",
            "sorted(matches,": "sorted((min(one, matches[0]) for one in matches),",
        },
        f"{_GITHUB}ravendb/ravendb/pull/9330",
    ),
    "raft-keeps-conflict": PlantedBug(
        "A follower keeps an entry that the leader overwrites.",
        {"self.log[index:] = entries": "self.log.extend(entries[len(self.log) - index :])"},
        f"{_GITHUB}andrewjstone/rafter/pull/34",
    ),
    "paxos-old-promise": PlantedBug(
        "A promise for an earlier ballot counts.", {'or ballot != call["ballot"] or': "or"}
    ),
    "paxos-old-accept": PlantedBug(
        "An acceptance of an earlier ballot counts.", {' and ballot == call["ballot"]': ""}
    ),
    "paxos-promise-in-memory": PlantedBug(
        "Promises are not on the disk.",
        {
            'self.disk.setdefault("promises", {})': "{key: one[0] for key, one in "
            'self.disk.get("accepts", {}).items()}'
        },
    ),
    "paxos-any-value": PlantedBug(
        "A proposer takes the first value that it hears of, not that of the highest ballot.",
        {"max(earlier)[1]": "earlier[0][1]"},
    ),
    "paxos-accept-is-no-promise": PlantedBug(
        "An acceptor does not raise its promise when it accepts.",
        {"self.promised[key] = ballot\n            self.accepted": "self.accepted"},
        f"{_GITHUB}apache/cassandra/pull/1327",
    ),
    "abd-no-write-back": PlantedBug(
        "A read does not write back.",
        {
            'call["copy"] = stamp': 'if call["kind"] == "read":\n'
            "                return self.reply(self.calls.pop(client) and client, value)\n"
            '            call["copy"] = stamp'
        },
    ),
    "abd-no-tie-break": PlantedBug(
        "Two writers can use the same stamp.", {"+ 1, self.id, client)": "+ 1, 0, 0)"}
    ),
    "abd-double-ack": PlantedBug(
        "A repeated acknowledgement counts twice.", {' and sender not in call["acks"]': ""}
    ),
    "abd-late-put": PlantedBug(
        "A late write replaces a newer copy.",
        {"if copy[0] > self.disk.get(key, NOTHING)[0]:": "if copy:"},
    ),
    "lease-no-grace": PlantedBug(
        "A restarted server grants at once.", {'"server", "unknown"': '"server", None'}
    ),
    "lease-old-grant": PlantedBug(
        "The grant of an earlier request counts.",
        {"ticket == self.asked:\n            self.role": "self.asked:\n            self.role"},
    ),
    "lease-from-grant": PlantedBug(
        "A holder counts its lease from the arrival of the grant.",
        {'self.role = "holder"': 'self.role = "holder"; self.after(LEASE, self.give_up)'},
    ),
    "lease-foreign-release": PlantedBug(
        "A late release frees the lock of the next holder.",
        {"if ticket == self.owner:": 'if self.owner != "unknown":'},
        "http://redis.io/topics/distlock",
    ),
    "backup-local-read": PlantedBug(
        "The primary reads without asking its backup.",
        {
            'if self.role == "primary" and command not in': 'if self.role == "primary" and '
            'command[1] == "read":\n'
            "            result = command[2] in self.store, self.store.get(command[2])\n"
            '            self.send(sender, "result", client=command[0][1], result=result)\n'
            '        elif self.role == "primary" and command not in'
        },
    ),
    "backup-state-twice": PlantedBug(
        "A late state transfer is installed again.", {"if self.ready != view[0]:": "if view:"}
    ),
    "backup-view-not-acked": PlantedBug(
        "The view changes before its primary has acknowledged it.",
        {' and self.disk.get("acked") == number': ""},
    ),
    "backup-applies-twice": PlantedBug(
        "A command that a client repeats is applied again.",
        {"if client not in self.done:": "if client:"},
    ),
    "vr-forgets-view-change": PlantedBug(
        "After a restart a replica is back in its last normal view, though it has left that.",
        {"self.settle()\n        self.pulse()": f"{_OLD_VIEW}; self.settle(); self.pulse()"},
    ),
    "vr-start-view-again": PlantedBug(
        "A late start_view of the current view replaces a log that has grown since.",
        {' and view > self.disk["normal"]:': ":"},
    ),
    "snap-drops-suffix": PlantedBug(
        "A snapshot replaces the whole log, also entries behind it that the follower confirmed.",
        {"if index > self.commit:": "if index >= self.base():", " if fits else ": " if 0 else "},
    ),
    "reconf-two-at-once": PlantedBug(
        "A second change of the voters begins before the first is committed.",
        {"if is_settled and has_committed:": "if has_committed:"},
    ),
    "dynamo-hint-in-memory": PlantedBug(
        "A stand-in confirms a write that it keeps only in memory.",
        {'self.disk.setdefault("hints", {})': "{}"},
    ),
}


def planted_source(name: str) -> str:
    """Return the source code of the node `name`, such as "raft" or its buggy "raft-old-vote".

    Raises `ValueError` if the code that the bug replaces does not occur exactly once.
    """
    source = read_source(SOUND[name.partition("-")[0]])
    if name in SOUND:
        return source
    for right, wrong in BUGS[name].edits.items():
        if source.count(right) != 1:
            raise ValueError(f"{name}: {right!r} must occur exactly once in the correct node")
        source = source.replace(right, wrong)
    return source


def planted_scenario(name: str) -> Scenario:
    """Return a scenario that runs the node `name`, such as "raft" or its buggy "raft-old-vote"."""
    return scenario_of(from_source(name, planted_source(name)))
