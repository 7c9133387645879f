"""Version numbers for the simulation's behaviour ("rules"), so that old runs stay repeatable.

The same scenario, seed and actions give the same run only under the same rules. So the number is
stored with a run: in its id, its `.conf`, its links and its row in the database.

If a change can alter runs, add a number to `RULES`, and keep the old behaviour as an override in a
module named `old_rules`. All changes of one release share a number.
"""

#: Maps each version of the rules to what changed since the previous version.
RULES: dict[int, str] = {
    6: "The rules of release 0.6.",
    7: (
        "The old replicas hand over their copies before the new replicas answer, and updates "
        "share their turn (the previous store is in `old_rules.store6`).  A peer that starts late "
        "looks for the existing group and does not create a new group (`Cluster`)."
    ),
    8: (
        "The store has a roster, which determines its quorums and the peers to wait for after an "
        "outage.  The store forwards hand-overs and repairs contested copies (the previous store "
        "is in `old_rules.store7`)."
    ),
    9: (
        "A peer of the store knows only the roster, its disk and its messages.  Peers that "
        "continue without a missing peer begin a new term.  A repair allows a write that is still "
        "in transit to arrive (the previous store is in `old_rules.store8`).  In C++ code, clocks "
        "advance within a tick."
    ),
    10: (
        "In the store, one peer that knows the group is enough to admit a new peer or a peer with "
        "an empty disk.  A copy is dropped only after the key's current replicas confirm that "
        "they have it (the previous store is in `old_rules.store9`).  The code of an assignment is "
        "stopped if it gets out of control (`runaway.py`).  In C++, a message waits for a peer "
        "that has not started yet, and the messages of a tick arrive in the same order as in the "
        "course.  A program's sockets obey their options and detect closed ports.  If a program "
        "has ended or left, its machine still answers.  A scenario can set the constants of a "
        "node's class.  A `Literal` in a workload accepts its words in upper or lower case.  If a "
        "node has no member lists, its ring keeps the peers that are down."
    ),
    11: (
        "Users' nodes and programs are checked more strictly.  Member lists and copies must stay "
        "correct.  A missed `recovers_within` deadline remains a violation, and reads can show "
        "that a write is lost.  Refusing every write does not count as progress.  A plain "
        "`eventually` condition that becomes false again gets a warning.  In the store, a refused "
        "write gets no promise.  A repair takes its version from the promise that it overrides, "
        "not from a clock (the previous store is in `old_rules.store10`)."
    ),
    12: (
        "Peers that start, restart or miss other peers all search for the group in the same way "
        "(the previous searches are in `old_rules.membership11`).  In the store, a coordinator "
        "keeps sending a confirmed write to the replicas that have missed it (the previous store "
        "is in `old_rules.store11`)."
    ),
    13: (
        "In a course test, dbg.log marks the lines of an added operation that the test does not "
        "send itself, so that they are not graded.  Such an operation does not change which peers "
        "coordinate the test's operations."
    ),
}
OLDEST_RULES = min(RULES)
NEWEST_RULES = max(RULES)
#: From these rules on, a key's old replicas hand over their copies before the new replicas answer.
HAND_OVER = 7
#: From these rules on, the store has a roster, which determines the peers to wait for.
ROSTER = 8
#: From these rules on, the features that a user's node uses are detected instead of assumed, and a
#: node whose peers share state is rejected.
SEPARATE_PEERS = 8
#: From these rules on, a peer of the store uses only the roster, its disk and its messages.
TERMS = 9
#: Only under these rules does the store require a quorum of witnesses to admit a peer.
WITNESSES = 9
#: From these rules on, a coordinator counts the replicas that decline a repair, instead of starting
#: again after the first.
COUNTED_DECLINES = 9
#: From these rules on the clocks of a student's C++ advance within a tick.
FINE_CLOCK = 9
#: From these rules on, a solution to an assignment is stopped if it exceeds resource limits.
RUN_LIMITS = 10
#: From these rules on, the network keeps C++ messages for a peer that has not started yet, and
#: shuffles the messages of a tick as the course's network does.
COURSE_BUFFER = 10
#: From these rules on, a program's sockets honour their options and report closed ports, and client
#: operations wait until the program has started.
FAITHFUL_SYSTEM = 10
#: From these rules on, a scenario can set the constants of a node's class.
NODE_SETTINGS = 10
#: From these rules on, a workload argument of a `Literal` type is case-insensitive.
CHOICES = 10
#: From these rules on, a node can set `uses_members = False` to get a fixed ring of all peers.
FIXED_RING = 10
#: From these rules on, `ALLOW: all` is hashed into a run id with the longer list of assumptions.
MORE_ASSUMPTIONS = 10
#: From these rules on a user's node has to stay recovered; see `Recovery.is_strict`.
STRICT_RECOVERY = 11
#: From these rules on a repair in the store does not take its version from a clock.
REPAIRS_KEEP_RANK = 11
#: From these rules on, all peers search for the group with `joining.seek_group`.
ONE_SEARCH = 12
#: From these rules on, a coordinator keeps sending a write to the replicas that missed it.
CATCH_UP = 12
#: From these rules on, a course test does not count the operations that a user adds on other keys.
UNCOUNTED_OPERATIONS = 13


def engine_name(rules: int) -> str:
    """Return the name of a rules version in run ids and recordings, such as "rules 9".

    Version 6 is named after its release, "0.6.0".
    """
    return "0.6.0" if rules == OLDEST_RULES else f"rules {rules}"


def rules_of(engine: str) -> int:
    """Return the rules version for a name from `engine_name`. It may be newer than this release.

    Releases before 0.6 had no numbered rules. They get the oldest version, which is the closest.
    """
    number = engine.removeprefix("rules ")
    return OLDEST_RULES if number == engine else int(number)
