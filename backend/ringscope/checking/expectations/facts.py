"""Evaluate a condition in the current state of a run, and say what was seen.

Lessons only ask whether a condition is true. A test must not pass by accident, so it also asks
whether the run can show that. For example, `key tea has 0 copies` says nothing about a node that
keeps its data where Ringscope cannot see it.
"""

from collections.abc import Callable, Mapping
from functools import partial
from typing import NamedTuple

from ringscope.checking.expectations.state import ConditionState
from ringscope.simulation.scenario.conditions import Condition, Fact, FactKind, unquote
from ringscope.support.phrasing import NAMED, capitalize, clip, name_peers, pluralize, verb
from ringscope.workloads.answers import answer_text

_MAX_SHOWN_CHARACTERS = 60
#: While these properties are open, they are false, but may recover. An open property of another
#: kind has not been decided.
_FALSE_WHILE_OPEN = ("replicas", "completeness", "agreement", "convergence", "eventually")
_OUTCOMES = {"succeeds": "success", "fails": "failure", "times out": "timeout", "is lost": "lost"}
_ENDINGS = {
    "success": "succeeded",
    "failure": "was refused",
    "timeout": "timed out",
    "lost": "was lost, because its coordinator went down",
}


class Observation(NamedTuple):
    """The value of a condition, with its evidence.

    Attributes:
        seen: One or more sentences on what was measured, or on why nothing could be.
        is_known: Whether the run can show the condition. If not, `is_true` is no evidence.
        transaction: The operation that `seen` is about, if any.
        key: The key that `seen` is about, if any.
        peers: The peers that `seen` is about. For a member list, its owner comes first.
        guarantee: The property that `seen` is about, or "".
    """

    is_true: bool
    seen: str
    is_known: bool = True
    transaction: int | None = None
    key: str | None = None
    peers: tuple[int, ...] = ()
    guarantee: str = ""


def is_true(condition: Condition, state: ConditionState) -> bool:
    """Return whether `condition` is true now, even if only because nothing has happened yet."""
    return all(observe_fact(fact, state).is_true for fact in condition.facts)


def observe(condition: Condition, state: ConditionState) -> Observation:
    """Evaluate `condition`. The result is about a false fact, or else about an unknown one."""
    observations = [observe_fact(fact, state) for fact in condition.facts]
    for observation in observations:
        if observation.is_known and not observation.is_true:
            return observation
    for observation in observations:
        if not observation.is_known:
            return observation
    sentences = dict.fromkeys(observation.seen for observation in observations)
    return observations[0]._replace(seen=" ".join(sentences))


def observe_fact(fact: Fact, state: ConditionState) -> Observation:
    """Evaluate one part of a condition."""
    observation = _OBSERVERS[fact.kind](state, *fact.arguments)
    return observation._replace(is_true=not observation.is_true) if fact.is_negated else observation


def _unknown(reason: str, observation: Observation) -> Observation:
    return observation._replace(seen=reason, is_known=False)


def _quote(text: str) -> str:
    return f"“{clip(text, _MAX_SHOWN_CHARACTERS)}”"


def _compare(count: int, bound: str, number: str) -> bool:
    if bound == "at least":
        return count >= int(number)
    if bound == "at most":
        return count <= int(number)
    return count == int(number)


# --- peers and member lists -----------------------------------------------------------------------


def _observe_tick(state: ConditionState, number: str) -> Observation:
    return Observation(state.tick >= int(number), f"The run has completed tick {state.tick - 1}.")


def _observe_members(state: ConditionState, count: str) -> Observation:
    members = len(state.members())
    return Observation(members == int(count), f"The group has {pluralize(members, 'live member')}.")


def _observe_all_listed(state: ConditionState) -> Observation:
    completeness = _observe_property(state, "completeness", "holds")
    return completeness._replace(is_true=completeness.is_true and len(state.members()) > 1)


def _observe_peer(state: ConditionState, number: str, wanted: str) -> Observation:
    peer = int(number)
    matrix = state.membership
    if peer < 1 or not matrix.is_up(peer):
        # A peer that has not started yet does not count as down.
        states = {"down"} if peer in state.ever_started else set()
        seen = "is down" if states else "has not started"
    elif matrix.leaving[peer - 1]:
        states = {"up", "leaving"}
        seen = "is leaving"
    elif matrix.is_member(peer):
        states = {"up", "member"}
        seen = "is a live member"
    else:
        states = {"up"}
        seen = "is up, but has not joined"
    return Observation(wanted in states, f"Peer {peer} {seen}.", peers=(peer,))


def _observe_observers(state: ConditionState, number: str, deed: str, by: str) -> Observation:
    peer = int(number)
    others = [member for member in state.members() if member != peer]
    observers = set(state.observers(peer, suspecting=deed == "suspected"))
    if deed == "removed":
        observers = set(others) - observers
        # A member that has not heard of the peer yet has not removed it.
        if state.membership.is_up(peer) or state.is_yet_to_start(peer):
            observers &= state.removers.get(peer, set())
    rest = [other for other in others if other not in observers]
    if by.startswith("peer "):
        examples = [int(by.removeprefix("peer "))]
        holds = examples[0] in observers
    elif by == "nobody":
        examples = sorted(observers) or rest
        holds = not observers
    else:
        least = len(others) if by == "all" else int(by.replace("any", "1").split()[0])
        holds = len(observers) >= least and (bool(others) or by != "all")
        examples = sorted(observers) if holds else rest
    seen = _describe_observers(peer, deed, sorted(observers), rest)
    observation = Observation(holds, seen, peers=(*examples[:1], peer))
    _, entries, _ = state.membership.counts()
    if not others or (len(others) > 1 and not entries):
        return _unknown("No live member lists another peer.", observation)
    scenario = state.scenario
    is_cpp_list = scenario.capabilities.kind == "C++" and scenario.membership == "NODE"
    if deed == "suspected" and is_cpp_list:
        return _unknown("Ringscope cannot see which members C++ suspects.", observation)
    return observation


def _describe_observers(peer: int, deed: str, observers: list[int], rest: list[int]) -> str:
    """Say by how many of the other live members `peer` is listed, suspected or removed."""
    total = pluralize(len(observers) + len(rest), "other live member")
    text = f"Peer {peer} is {deed} by {len(observers):,} of {total}"
    if observers and len(observers) <= min(len(rest), NAMED):
        return f"{text}: {name_peers(observers)}."
    if observers and 0 < len(rest) <= NAMED:
        return f"{text}, but not by {name_peers(rest)}."
    return f"{text}."


def _observe_attribute(state: ConditionState, count: str, name: str, value: str) -> Observation:
    running = {
        peer: found for peer, found in state.attributes.items() if state.membership.is_up(peer)
    }
    wanted = value, unquote(value)
    peers = [peer for peer, found in running.items() if str(found.get(name)) in wanted]
    subject = capitalize(name_peers(peers)) if peers else "No running peer"
    seen = f"{subject} {verb(len(peers) or 1, 'has', 'have')} {name} {_quote(unquote(value))}."
    observation = Observation(len(peers) == int(count), seen, peers=tuple(peers[:1]))
    if not any(name in found for found in running.values()):
        return _unknown(f"No running peer has an attribute {_quote(name)}.", observation)
    return observation


# --- operations -----------------------------------------------------------------------------------


def _observe_operation(state: ConditionState, number: str, deed: str) -> Observation:
    transaction = int(number)
    ended = state.ended.get(transaction)
    if ended is None:
        has_started = transaction in state.started
        seen = f"Operation {transaction} has not {'ended' if has_started else 'started'}."
        # An operation that never runs to its end must not count for "not operation 1 fails".
        is_running = has_started and state.tick < state.scenario.ticks
        is_known = deed == "starts" or is_running
        return Observation(has_started and deed == "starts", seen, is_known, transaction)
    subject = f"The {ended.kind} of {_quote(ended.key)}" if ended.key else f"The {ended.kind}"
    has_value = ended.kind == "read" or state.scenario.workload is not None
    ending = _ENDINGS[ended.outcome]
    if ended.outcome == "success" and has_value and ended.value is not None:
        ending = f"returned {_quote(ended.value)}"
    elif ended.logged == "fail":
        ending = "was logged as failed, which counts as a timeout here"
    elif ended.logged == "unclear":
        ending = "was logged as failed. It is not known whether that means a refusal or a timeout"
    holds = deed in ("starts", "ends") or ended.outcome == _OUTCOMES[deed]
    observation = Observation(holds, f"{subject} {ending}.", True, transaction, ended.key or None)
    if ended.line and deed not in ("starts", "ends"):
        return _unknown(f"{subject} could not be matched to a result in the log.", observation)
    is_unclear = ended.logged == "unclear" and deed in ("fails", "times out")
    return observation._replace(is_known=not is_unclear)


def _observe_answer(state: ConditionState, number: str, value: str) -> Observation:
    success = _observe_operation(state, number, "succeeds")
    if not success.is_true:
        return success
    word = unquote(value)
    wanted = [word] if word != value and value.startswith('"') else [value, word]
    if state.scenario.workload:  # Its answers are JSON.
        wanted += value, answer_text(word)
    return success._replace(is_true=state.ended[int(number)].value in wanted)


# --- copies ---------------------------------------------------------------------------------------


def _count_copies(state: ConditionState, key: str, bound: str, count: str) -> Observation:
    holders = state.written.list_holders(key)
    seen = f"No running peer holds the key {_quote(key)}."
    if holders:
        holds = verb(len(holders), "holds", "hold")
        seen = f"{capitalize(name_peers(holders))} {holds} the newest value of {_quote(key)}."
    elif key in state.copies.held:
        seen = f"The newest version of {_quote(key)} is its deletion."
    return Observation(_compare(len(holders), bound, count), seen, key=key)


def _check_placement(state: ConditionState, key: str) -> Observation:
    replicas = state.copies.replica_set(key)
    lacking = sorted(set(replicas).difference(state.written.list_holders(key)))
    copies = _count_copies(state, key, "at least", "1")
    if not state.scenario.capabilities.uses_ring:
        return _unknown("The code does not place its keys on a ring.", copies)
    if not replicas:
        return _unknown("The group has no live member.", copies._replace(is_true=False))
    seen = f"{copies.seen} It belongs on {name_peers(sorted(replicas))}."
    return Observation(not lacking, seen, key=key, peers=tuple(lacking[:1]))


def _observe_key(
    check: Callable[..., Observation], state: ConditionState, text: str, *arguments: str
) -> Observation:
    key = text if text in state.keys else unquote(text)
    observation = check(state, key, *arguments)
    if key not in state.keys:
        return _unknown(f"No operation has used the key {_quote(key)} yet.", observation)
    return _require_copies(state, observation)


def _observe_every_key(
    check: Callable[..., Observation], state: ConditionState, *arguments: str
) -> Observation:
    if not state.written.keys:
        return Observation(False, "No key was written successfully and kept.", is_known=False)
    for key in state.written.keys:
        observation = check(state, key, *arguments)
        if not (observation.is_true and observation.is_known):
            return _require_copies(state, observation)
    seen = f"It is true for {pluralize(len(state.written.keys), 'key')}. {observation.seen}"
    return _require_copies(state, observation._replace(seen=seen))


def _require_copies(state: ConditionState, observation: Observation) -> Observation:
    if not state.has_copies and any(end.outcome == "success" for end in state.ended.values()):
        reason = "No peer has ever had a copy in its store, so Ringscope cannot count copies."
        return _unknown(reason, observation)
    return observation


# --- properties and messages ----------------------------------------------------------------------


def _observe_property(state: ConditionState, name: str, wanted: str) -> Observation:
    holds = state.status(name) == wanted.removeprefix("is ")
    verdict = state.properties.find_verdict(name)
    if verdict is None:
        seen = f"The property {name} does not exist for this code."
        return Observation(holds, seen, is_known=False, guarantee=name)
    is_known = verdict.standing != "open" or wanted == "is open" or name in _FALSE_WHILE_OPEN
    if verdict.kind in ("unchecked", "outside") or verdict.unchanged:
        is_known = False
    # The property's own deadline only decides between "open" and "violated".
    seen = verdict.text_without_deadline if wanted == "holds" else verdict.text
    return Observation(holds, seen, is_known, verdict.transaction, verdict.key, verdict.peers, name)


def _observe_lost(state: ConditionState) -> Observation:
    return Observation(state.lost > 0, f"The network lost {pluralize(state.lost, 'message')}.")


def _observe_messages(state: ConditionState, bound: str, number: str, layer: str) -> Observation:
    counts = {
        "": state.messages,
        "store": state.store_messages,
        "membership": state.messages - state.store_messages,
    }
    seen = f"The peers have sent {pluralize(counts[layer], f'{layer} message'.strip())}."
    observation = Observation(_compare(counts[layer], bound, number), seen)
    peers = state.scenario.capabilities
    has_own_lists = state.scenario.membership == "NODE" and peers.has_member_lists
    if layer and has_own_lists and peers.kind != "C++":
        reason = (
            "This code sends its heartbeats like any other message, so the layers cannot be told "
            f"apart. Remove the word {layer}."
        )
        return _unknown(reason, observation)
    return observation


#: Each function takes the state, and then the arguments of the fact.
_OBSERVERS: Mapping[FactKind, Callable[..., Observation]] = {
    "tick": _observe_tick,
    "members": _observe_members,
    "all-listed": _observe_all_listed,
    "peer": _observe_peer,
    "observers": _observe_observers,
    "attribute": _observe_attribute,
    "operation": _observe_operation,
    "answer": _observe_answer,
    "copies": partial(_observe_key, _count_copies),
    "placed": partial(_observe_key, _check_placement),
    "all-copies": partial(_observe_every_key, _count_copies),
    "all-placed": partial(_observe_every_key, _check_placement),
    "property": _observe_property,
    "lost": _observe_lost,
    "messages": _observe_messages,
}
