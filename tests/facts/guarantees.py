"""Checks of the sentences about single guarantees, faults without effect, and crashes of the code.

The result quotes them. `told["operation"]` is the operation that "it" and "this key" refer to.
"""

import re
from math import inf

from tests.facts.sentences import PEERS, SENTENCES, N, Patterns, parse_peers
from tests.facts.truth import Removal

from ringscope import events as e
from ringscope.peers.ring import Ring

fact = SENTENCES.fact
ANSWERS = Patterns("answer")
OPERATION = r"(?P<kind>\w+) of key (?P<key>\S+) \(operation (?P<number>\d+)\)"
GUARANTEE = "code|completeness|accuracy|agreement|replicas|durability|consistency|progress|survival"

SENTENCES.advice(
    "Check its tick, message kind and direction.",
    "Check its ticks, peers and probability.",
    "Check the fault's tick, message kind and receivers.",
)


def list_changes(run):
    """Return the ticks in which a peer started or stopped, or a fault began or ended."""
    kinds = e.PeerStarted, e.PeerFailed, e.PeerLeaving, e.PeerLeft, e.FaultBegan, e.FaultEnded
    return [event.tick for kind in kinds for event in run.of(kind)]


def list_replicas(run, key):
    """Return the peers to which `key` belongs on the ring of the running peers."""
    return set(Ring(sorted(run.up), *run.scenario.placement).replicas(key))


def in_scope(run, told):
    """Return the run until the tick that the text has named, or the end of its episode."""
    return run.at(told["moment"] + 1 if "moment" in told else told.get("end", run.tick))


@fact(r"At tick (?P<tick>\d+), (?P<rest>.+)")
def at_tick(run, told, tick, rest):
    told["moment"] = tick
    told["dated"] = rest
    SENTENCES.check(rest, run, told)


@fact(rf"(?P<name>{GUARANTEE}) in \S+: (?P<rest>.+)")
def title_of_guarantee(run, told, name, rest):
    SENTENCES.check(rest, run, told)


@fact(
    r"This problem came back at tick (?P<tick>\d+), although there has been no fault since tick "
    r"(?P<since>\d+)"
)
def relapse(run, tick, since):
    assert max(list_changes(run.at(tick + 1))) <= since < tick
    assert not run.at(tick + 1).in_force


@fact(r"An earlier violation began at tick (?P<tick>\d+)")
def earlier_violation(run, told, tick):
    assert tick < in_scope(run, told).tick
    assert not run.at(tick + 1).has_correct_lists or run.of(e.CopyStored)


@fact(r"Peer (?P<peer>\d+) is running, but has not joined the group")
def peer_has_not_joined(run, told, peer):
    run = in_scope(run, told)
    assert peer in run.up
    assert run.lists[peer] <= {peer}


@fact(r"There are (?P<count>\d+) different lists among (?P<members>\d+) live members")
def different_lists(run, told, count, members):
    run = in_scope(run, told)
    assert members == len(run.up)
    assert count == len({frozenset(listed | {peer}) for peer, listed in run.lists.items()})


@fact(
    r"Peer (?P<first>\d+)'s list has (?P<size>\d+) members?, and peer (?P<second>\d+)'s list has "
    r"(?P<other>\d+)"
)
def sizes_of_lists(run, told, first, size, second, other):
    lists = in_scope(run, told).lists
    assert (len(lists[first] | {first}), len(lists[second] | {second})) == (size, other)


@fact(r"The peers had to recover by tick (?P<tick>\d+)")
def deadline_has_passed(run, told, tick):
    assert tick < in_scope(run, told).tick
    # Nobody can expect a peer to notice a crash before its timeout.
    earlier = [change for change in list_changes(run) if change <= tick]
    assert tick >= min(earlier) + run.scenario.t_cleanup


# --- member lists ---------------------------------------------------------------------------------

_WRONG_LISTS = rf"(?: \((?P<lists>{N}) lists are wrong\))?"


def assert_wrong_lists(run, lists):
    wrong = [peer for peer, members in run.lists.items() if members | {peer} != run.up]
    # The list of a peer that has not joined yet is not counted.
    joined = [peer for peer in wrong if len(run.lists[peer]) > 1]
    assert len(joined) <= (lists or 1) <= len(wrong), wrong


@fact(rf"Peer (?P<observer>\d+) lists peer (?P<member>\d+), which is down{_WRONG_LISTS}")
def lists_dead_peer(run, told, observer, member, lists):
    run = in_scope(run, told)
    assert member in run.lists[observer] - run.up
    assert_wrong_lists(run, lists)


@fact(rf"Peer (?P<observer>\d+) does not list peer (?P<member>\d+), a live member{_WRONG_LISTS}")
def misses_live_peer(run, told, observer, member, lists):
    run = in_scope(run, told)
    assert member in run.up - run.lists[observer]
    assert_wrong_lists(run, lists)


@fact(
    r"Peer (?P<observer>\d+) removed (?:the live )?peer (?P<member>\d+) at tick (?P<tick>\d+), "
    r"(?:although peer (?P=member) was alive"
    r"|without a recent pause, split or cut of T_CLEANUP \((?P<ticks>\d+)\) ticks)"
)
def removal_of_live_peer(run, told, observer, member, tick, ticks):
    told["removal"] = Removal(tick, observer, member, was_up=True)
    assert told["removal"] in run.removals
    if ticks:
        assert ticks == run.scenario.t_cleanup
        blocks = [p for p in run.periods if re.match("PAUSE|PARTITION|CUT", p.fault.verb())]
        assert not [p for p in blocks if p.began <= tick - ticks and tick <= p.ended]


@fact(rf"There were (?P<count>{N}) such removals in that tick")
def removals_in_one_tick(run, told, count):
    assert count == sum(r.was_up and r.tick == told["removal"].tick for r in run.removals)


# --- copies ---------------------------------------------------------------------------------------


def list_newest_holders(run, key):
    held = run.copies.get(key, {})
    stored = [event for event in run.of(e.CopyStored, key=key) if event.peer in run.up]
    last = {event.peer: event for event in stored}
    newest = max((last[peer] for peer in held), key=lambda event: event.version, default=None)
    return {peer for peer, value in held.items() if value == newest.value}


@fact(
    rf"Key (?P<key>\S+) belongs to (?P<replicas>{PEERS}), but (?:only )?(?P<holders>{PEERS}) "
    rf"ha(?:s|ve) its newest version(?: \((?P<keys>{N}) keys are misplaced\))?"
)
def misplaced_key(run, told, key, replicas, holders, keys):
    run = in_scope(run, told)
    assert parse_peers(replicas) == list_replicas(run, key)
    versions = run.versions[key]
    newest = {peer for peer, version in versions.items() if version == max(versions.values())}
    assert parse_peers(holders) == newest != parse_peers(replicas)
    assert (keys or 1) <= len(run.versions)


def list_incomplete_keys(run):
    """Return the existing keys that some running peer has, but not all of their replicas."""
    return {
        key
        for key, held in run.copies.items()
        if held
        and None not in run.allowed_values(key)
        and not list_replicas(run, key) <= held.keys()
    }


@fact(rf"The newest value of (?P<key>\S+) is missing on (?P<peers>{PEERS})")
def value_is_missing(run, told, key, peers):
    run = in_scope(run, told)
    assert parse_peers(peers) == list_replicas(run, key) - list_newest_holders(run, key)


# --- operations without an answer -----------------------------------------------------------------


@fact(
    rf"The {OPERATION} (?P<how>timed out|was logged as failed)(?: at tick (?P<tick>\d+))?"
    r"(?P<since>, and no operation on this key has been answered since then)?"
)
def operation_got_no_answer(run, told, kind, key, number, how, tick, since):
    operation = told["operation"] = run.operations[number]
    end = operation.end
    assert (end.kind, end.key, end.outcome) == (kind, key, "timeout")
    assert tick in (None, end.tick)
    assert (end.logged == "fail") == ("logged" in how)
    if since:
        assert not [op for op in run.histories[key] if op.is_answered and op.end.tick > end.tick]


@fact(
    r"But when it began, the faults and the running peers had not changed for "
    rf"(?P<ticks>{N}) ticks?(?:, and OPERATION_TIMEOUT is (?P<timeout>\d+))?"
)
def time_without_change(run, told, ticks, timeout):
    began = told["operation"].start.tick
    last = max(list_changes(run.at(began + 1)))
    # Messages that a fault has delayed may arrive a little after its end.
    assert last <= began - ticks <= last + 15, last
    assert timeout in (None, run.scenario.operation_timeout)


@fact(rf"The log does not show whether the {OPERATION} got the right result")
def result_is_unclear(run, kind, key, number):
    end = run.operations[number].end
    assert (end.kind, end.key, end.logged) == (kind, key, "unclear")


def list_answered(run, told):
    """Return the operations that were answered before the named operation ended."""
    end = told["operation"].end.tick
    return [op for op in run.operations.values() if op.is_answered and op.end.tick < end]


@fact(r"No client had ever received an answer")
def never_answered(run, told):
    assert not list_answered(run, told)


@fact(r"No operation on this key had been answered(?: since tick (?P<tick>\d+))?")
def key_not_answered(run, told, tick):
    key = told["operation"].start.key
    ticks = [op.end.tick for op in list_answered(run, told) if op.start.key == key]
    assert tick == max(ticks, default=None)


# --- wrong answers --------------------------------------------------------------------------------


def find_answers(run, key, tick, **fields):
    ends = run.of(e.OperationEnded, key=key, tick=tick, **fields)
    assert ends, "no such answer"
    return [run.operations[end.transaction] for end in ends]


@ANSWERS.fact(r"peer (?P<peer>\d+) read '(?P<value>\w*)' at tick (?P<tick>\d+)")
def read_value(run, told, peer, value, tick):
    fields = {"kind": "read", "outcome": "success", "coordinator": peer, "value": value}
    return find_answers(run, told["key"], tick, **fields)


@ANSWERS.fact(r"peer (?P<peer>\d+) did not find the key at tick (?P<tick>\d+)")
def key_not_found(run, told, peer, tick):
    return find_answers(run, told["key"], tick, outcome="failure", coordinator=peer)


@ANSWERS.fact(
    r"(?:a|the) (?P<kind>\w+)(?: (?:to|of) '(?P<value>\w*)')? was confirmed at tick (?P<tick>\d+)"
)
def write_confirmed(run, told, kind, value, tick):
    writes = find_answers(run, told["key"], tick, kind=kind, outcome="success")
    assert value in [write.written for write in writes]
    return writes


@fact(
    r"Key (?P<key>\S+): (?P<answer>.+), (?:although|but) no client had "
    r"(?:(?P<created>created the key)|written this value(?: to the key)?)"
)
def answer_without_write(run, told, key, answer, created):
    told["key"] = key
    operation = ANSWERS.check(answer, run, told)[0]
    told["period"] = operation.start.tick, operation.end.tick
    earlier = run.at(operation.end.tick + 1)
    if created:
        assert not earlier.of(e.OperationStarted, key=key, kind="create")
    else:
        assert operation.found not in earlier.written_values(key)


@fact(
    r"Key (?P<key>\S+): (?P<later>.+), although (?P<earlier>.+?)"
    r"(?: and no client (?:(?P<verb>created|deleted) the key|wrote '(?P<value>\w*)') after that)?"
)
def contradiction(run, told, key, later, earlier, verb, value):
    told["key"] = key
    last = ANSWERS.check(later, run, told)[0]
    first = ANSWERS.check(earlier, run, told)[0]
    told["period"] = first.start.tick, last.end.tick
    assert any(op.start.key == key and op.end.tick <= last.end.tick for op in run.wrong_answers)
    for operation in run.histories[key]:
        is_between = first.end.tick < operation.start.tick < last.start.tick
        if is_between and operation.has_succeeded and operation.start.writes:
            assert verb != f"{operation.start.kind}d"
            assert value is None or operation.written != value


@fact(r"(?P<lines>.+) w(?:as|ere) active during that time")
def faults_during_operations(run, told, lines):
    first, last = told["period"]
    active = {p.fault.text for p in run.periods if p.began <= last and p.ended >= first}
    assert set(split_lines(lines)) <= active


# --- faults without effect ------------------------------------------------------------------------


def split_lines(text):
    return re.split(r"(?:, | and )(?=[A-Z]{2})", re.sub(r" and \d+ more$", "", text))


def has_no_effect(run, action):
    """Return whether the peers and the clients see the same in the run without `action`."""
    if any(event.action == action for event in run.of(e.ActionRejected)):
        return True
    ignored = e.ActionApplied, e.ActionRejected, e.FaultBegan, e.FaultEnded

    def list_effects(truth):
        return [event for event in truth.events if not isinstance(event, ignored)]

    return list_effects(run) == list_effects(run.without([action]))


def find_action(run, line):
    """Return the action of the run that has this line, with or without its tick."""
    events = [*run.of(e.ActionRejected), *run.of(e.ActionApplied)]
    actions = [event.action for event in events if line in (str(event.action), event.action.text)]
    assert actions, f"the run has no line {line}"
    return actions[0]


@fact(r"(?P<lines>AT \d+ .+) never (?:took effect|began)")
def lines_without_effect(run, told, lines):
    told["actions"] = [find_action(run, line) for line in split_lines(lines)]
    assert all(has_no_effect(run, action) for action in told["actions"])


@fact(
    r"No message matched the fault|The fault affected no message"
    r"|No code read the peer's clock while the fault was active"
)
def fault_never_struck(run, told):
    assert not [action for action in told["actions"] if run.of(e.FaultStruck, fault=action)]


@fact(r"No running peer has a key(?: in `(?:ht|self\.store)`)?")
def no_running_peer_has_a_key(run, told):
    run = in_scope(run, told)
    assert not [copy for copy in run.of(e.CopyStored) if copy.peer in run.up]


@fact(r"This line found no active fault to end")
def nothing_to_heal(run, told):
    for action in told["actions"]:
        assert not [period for period in run.periods if period.ended == action.tick]


SENTENCES.advice("To bring back a crashed peer, use RESTART.")


@fact(r"The peer never reached the step at which it should crash")
def step_never_reached(run, told):
    for action in told["actions"]:
        assert not [crash for crash in run.of(e.PeerFailed, peer=action.peer) if crash.within]


@fact(
    r"(?P<reason>Peer \d+ (?:is not running \(\w+\)|is already running|cannot [\w ]+: .+)"
    r"|There is no live peer that this fault can crash"
    r"|This kind of partition needs at least \d+ live members, but the group has only \d+"
    r"|\S+ cannot forget a peer|Only the built-in store can do that"
    r"|The group has no live member that can coordinate the operation)"
)
def reason_of_refusal(run, told, reason):
    # The simulation gives these reasons itself, in the tick in which it refuses the action.
    for action in told["actions"]:
        refusals = run.of(e.ActionRejected, action=action)
        assert any(f"{reason}." in refusal.reason for refusal in refusals)


# --- crashes of the code --------------------------------------------------------------------------


def list_errors(run, told):
    """Return the errors of the user's code, in the run or else in its final reads."""
    return [*run.of(e.NodeFailed), *told.get("errors", ())]


@fact(r"(?P<file>[\w-]+\.(?:py|cpp|h)):(?P<line>\d+): (?P<error>.+)")
def error_of_code(run, told, file, line, error):
    errors = list_errors(run, told)
    assert (file, line, error) in [(f.file, f.line, f.error.removesuffix(".")) for f in errors]


@fact(
    r"Peer (?P<peer>\d+) crashed in (?P<handler>\w+) at tick (?P<tick>\d+)"
    r"(?:, while it handled (?P<handled>.+))?"
)
def crash_of_code(run, told, peer, handler, tick, handled):
    crashes = [(c.peer, c.handler, c.tick, c.handled) for c in list_errors(run, told)]
    if "errors" in told:  # The audit's reads have other ticks and coordinators than ours.
        assert tick >= in_scope(run, told).tick
        assert handler in [error.handler for error in told["errors"]]
    else:
        assert (peer, handler, tick, handled or "") in crashes


@fact(r"(?P<handler>\w+) was called from (?P<callers>.+)")
def callers_of_crash(run, told, handler, callers):
    named = re.findall(r"(\w+) \((\S+):(\d+)\)", callers)
    crashes = (crash for crash in list_errors(run, told) if crash.handler == handler)
    assert named in [
        [(c.function, c.file, str(c.line)) for c in crash.callers] for crash in crashes
    ]


@fact(rf"(?P<count>{N}) more errors? followed")
def more_errors(run, count):
    assert count == len(run.of(e.NodeFailed)) - 1


# --- guarantees that are not decided --------------------------------------------------------------


@fact(
    rf"(?P<count>{N}) (?P<unit>tick|operation|answer|key|write|member list|list)s? "
    r"w(?:as|ere) checked"
)
def count_of_cases(run, count, unit):
    most = {
        "tick": run.tick,
        "key": len(run.histories),
        "list": len(run.up | run.down),
        "member list": len(run.up | run.down),
    }
    assert 0 < count <= most.get(unit, len(run.operations))


@fact(r"No client has received an answer about a key that was written before")
def no_answer_about_written_key(run, told):
    for history in in_scope(run, told).histories.values():
        written = [op.end.tick for op in history if op.start.writes and op.has_succeeded]
        assert not [
            op for op in history if op.is_answered and op.start.tick > min(written or [inf])
        ]


@fact(r"No peer has sent a message, answered a client or changed a variable since its start")
def nodes_are_idle(run, told):
    run = in_scope(run, told)
    assert not any(operation.is_answered for operation in run.operations.values())
    assert not run.of(e.CopyStored)
    starts = {(start.tick, start.peer) for start in run.of(e.PeerStarted)}
    assert all((change.tick, change.peer) in starts for change in run.of(e.NodeChanged))


@fact(
    rf"The store waits for (?P<peers>{PEERS})"
    r"(?:: too few peers are (?P<state>left|reachable) for a quorum"
    r"|, which may have newer copies| to hand over keys)"
)
def store_waits(run, told, peers, state):
    run = in_scope(run, told)
    told["awaited"] = parse_peers(peers)
    if state == "left":
        assert told["awaited"] <= run.down
        assert len(run.up) < run.scenario.write_quorum
    elif state:
        assert run.in_force
    else:
        assert told["awaited"] <= {peer for wait in run.of(e.WaitChanged) for peer in wait.awaited}


@fact(
    r"Restart [\w ,]+ \(RESTART (?P<peer>\d+) KEEP[\w ]*\)(?:, or continue without [\w ]+ "
    r"\(FORGET \d+[\w ]*\) and lose any write that is stored only on (?:this peer|these peers))?"
)
def advice_to_restart(run, told, peer):
    assert peer in in_scope(run, told).down


@fact(
    rf"(?:The property does not have to hold|A quorum of its replicas \((?P<quorum>{PEERS})\) was "
    r"up and reachable, but Ringscope does not count a missing answer as a violation) "
    rf"while (?P<peers>{PEERS})(?: and (?P<more>\d+) more)? "
    r"(?:is|are) down(?:, unless the node's class sets tolerates = (?P<count>\d+))?"
)
def too_many_peers_are_down(run, told, quorum, peers, more, count):
    if quorum:
        start = told["operation"].start
        last = told["operation"].end.tick - 1
        available = parse_peers(quorum)
        assert available <= set(start.replicas)
        assert len(available) >= start.quorum
        assert not any(run.was_down(peer, start.tick, last) for peer in available)
    down = in_scope(run, told).down
    assert parse_peers(peers) <= down
    assert len(parse_peers(peers)) + (more or 0) == len(down) == (count or len(down))


@fact(r"The property does not have to hold while (?P<lines>.+) (?:is|are) active")
def faults_are_active(run, told, lines):
    active = {str(period.fault) for period in in_scope(run, told).in_force}
    assert set(split_lines(lines)) <= active


@fact(r"Operations that begin at tick (?P<tick>\d+) or later must get an answer")
def operations_are_due(run, told, tick):
    assert tick > max(list_changes(in_scope(run, told)))


@fact(r"The group has no members")
def group_is_empty(run, told):
    run = in_scope(run, told)
    # A peer that is still asking to join lists only itself, and has not founded a group.
    for peer, members in run.lists.items():
        assert members == {peer}
        assert not run.of(e.PeerStarted, peer=peer)[-1].starts_group
