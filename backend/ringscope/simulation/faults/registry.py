"""The table of all timeline verbs, and the parser that turns `AT <tick> VERB ...` into an action.

Scenario files, the REST API and the dashboard's buttons all use this parser, so a line means the
same everywhere. Verbs and keywords are case-insensitive. A key or value needs double quotes if it
contains spaces or `"`, begins with `#`, or is the word VIA.
"""

import re
from typing import TYPE_CHECKING

from ringscope.actions.action import Action
from ringscope.actions.line_parser import LineParser, ScenarioError, Token, tokenize
from ringscope.actions.operations import OPERATIONS, ClientOperation
from ringscope.simulation.faults import messages, network, peers, steps
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.spelling import SHARED_VERBS, respell_action, split_expectation
from ringscope.simulation.faults.validation import TimelineValidator
from ringscope.support.intake.values import UnreadableError, read_whole, shown, suggest
from ringscope.support.phrasing import join_words

if TYPE_CHECKING:
    from ringscope.workloads.declared import DeclaredWorkload

#: The action classes by verb. A verb can have several words, such as `FAIL HALF`.
VERBS: dict[str, type[Action]] = {}
#: Maps words that other tools use to the verbs that we suggest instead.
_SYNONYMS = {
    word: verb
    for verb, words in {
        "FAIL": "CRASH DIE DOWN",
        "FAIL, LEAVE or PAUSE": "STOP SHUTDOWN",
        "RESTART": "REBOOT RECOVER REVIVE",
        "JOIN or RESTART": "START",
        "FORGET": "REMOVENODE ASSASSINATE",
        "PAUSE": "FREEZE SUSPEND SLEEP",
        "RESUME": "UNPAUSE CONTINUE WAKE",
        "DROP": "LOSS LOSE",
        "DELAY": "JITTER LATENCY LAG",
        "PARTITION": "SPLIT ISOLATE",
        "CUT": "DISCONNECT BLOCK",
        "HEAL": "REPAIR RECONNECT UNPARTITION",
        "CREATE": "INSERT",
        "CREATE or JOIN": "ADD",
        "CREATE or UPDATE": "PUT SET WRITE POST",
        "READ": "GET FETCH LOOKUP",
        "DELETE": "DEL ERASE",
        "DELETE or LEAVE": "REMOVE",
    }.items()
    for word in words.split()
}
#: A peer count larger than any cluster. It lifts the limit on peer numbers when we parse a line
#: that was already accepted once.
ANY_PEER = 1 << 20


def register(action: type[Action]) -> None:
    """Make an action class known to the parser. Faults also appear in the dashboard and manual."""
    VERBS[action.verb()] = action


# The dashboard's fault palette lists the faults in this order.
register(peers.Fail)
register(peers.FailRandom)
register(peers.FailHalf)
register(peers.FailReplicas)
register(peers.FailBystander)
register(peers.Kill)
register(peers.Restart)
register(peers.Leave)
register(peers.Join)
register(peers.Forget)
register(peers.Pause)
register(peers.Slow)
register(peers.Resume)
register(peers.Skew)
register(peers.Churn)
register(network.Drop)
register(network.Cut)
register(network.Partition)
register(network.PartitionHalves)
register(network.PartitionMajority)
register(network.PartitionBridge)
register(network.PartitionRing)
register(network.Delay)
register(network.Duplicate)
register(network.Reorder)
register(network.Clog)
register(network.Flap)
register(messages.DropMessage)
register(messages.DelayMessage)
register(messages.DuplicateMessage)
register(messages.DropMessages)
register(messages.DelayMessages)
register(messages.DuplicateMessages)
register(steps.FailAfterSending)
register(steps.FailBeforeSending)
register(steps.FailAfterReply)
register(network.Heal)
register(network.HealPartition)
register(network.HealDrop)
for _operation in OPERATIONS.values():
    register(_operation)


def all_faults() -> list[type[Fault]]:
    """Return every kind of fault, in the order in which the dashboard lists them."""
    return [action for action in VERBS.values() if issubclass(action, Fault)]


def validate(timeline: TimelineValidator, action: Action, line: int) -> None:
    """Check that `action` does not contradict the earlier actions in `timeline`.

    For example, a peer must be running to coordinate an operation. A fault is also recorded for
    later checks. `line` is the action's line number. Raises `ScenarioError` on a contradiction.
    """
    if isinstance(action, Fault):
        timeline.accept(action, line, action.validate)
    elif isinstance(action, ClientOperation) and action.via is not None:
        via = action.via
        deed = "coordinate an operation"
        timeline.accept(action, line, lambda timeline: timeline.require_member(via, deed))


def split_tick(line: str) -> tuple[int, list[Token]]:
    """Split a line `AT <tick> ...` into the tick and the remaining tokens."""
    words = tokenize(line)
    if not words or not words[0].is_keyword("AT"):
        raise ScenarioError(
            f"expected AT <tick> VERB ..., found {line[:80]!r}; write for example AT 120 FAIL 3"
        )
    try:
        return read_whole(words[1].text if words[1:] else "", 0), words[2:]
    except UnreadableError as error:
        found = shown(error.text) if words[1:] else "nothing"
        advice = error.advice or "write for example AT 120 FAIL 3"
        raise ScenarioError(f"AT needs a whole number of ticks, found {found}; {advice}") from None


def parse_line(
    line: str, peers: int = ANY_PEER, workload: "DeclaredWorkload | None" = None
) -> Action:
    """Parse a full scenario line such as `AT 120 FAIL 3` into an action.

    Unlike `parse_action`, this rejects loose spellings such as `fail peer 3`. `peers` limits the
    valid peer numbers. The operations of `workload` replace those of the built-in store.
    """
    tick, words = split_tick(line)
    return parse_tokens(words, tick, peers, ticks=None, workload=workload)


def parse_action(
    line: str,
    tick: int,
    peers: int = ANY_PEER,
    ticks: int | None = None,
    workload: "DeclaredWorkload | None" = None,
) -> Action:
    """Parse a line that a user typed, such as `fail peer 3`, into an action at `tick`.

    Args:
        line: The text. If it begins with `AT <tick>`, that tick must equal `tick`.
        peers: The highest peer number so far. JOIN may also name the next number.
        ticks: The length of the run, or None to accept any tick.
        workload: A workload whose operations replace those of the built-in store.

    Raises:
        ScenarioError: If the line is invalid.
    """
    try:
        return parse_tokens(split_typed(line, tick), tick, peers, ticks, workload)
    except ScenarioError:
        if split_expectation(line)[1]:
            raise ScenarioError(
                "an expectation cannot be added while a run plays; write it in the scenario, or "
                "use Save as test"
            ) from None
        raise


def split_typed(line: str, tick: int) -> list[Token]:
    """Return the words of an action that a user typed for `tick`, in the parser's spelling.

    Raises `ScenarioError` if the line begins with `AT` and another tick.
    """
    if timed := re.match(r"(?i)\s*AT\s+(\d{1,18})[\s,:]+", line):
        line = line[timed.end() :]
        if int(timed[1]) != tick:
            raise ScenarioError(
                f"this action takes effect at tick {tick}, not {timed[1]}; write {shown(line)} "
                "without AT, or add the line to the scenario"
            )
    return tokenize(respell_action(line, VERBS))


def usage(verb: str) -> str:
    """Return example lines for `verb` as one text, for use in error messages.

    Verbs that begin with `verb` get an example too, such as `FAIL HALF` for `FAIL`.
    """
    examples = VERBS[verb].usage() if verb in VERBS else ()
    longer = [action.usage()[0] for other, action in VERBS.items() if other.startswith(f"{verb} ")]
    return join_words([*examples, *longer], last="or")


def parse_tokens(
    words: list[Token],
    tick: int,
    peers: int,
    ticks: int | None,
    workload: "DeclaredWorkload | None" = None,
) -> Action:
    """Parse the `words` that follow `AT <tick>` on a scenario line into an action.

    `peers` and `ticks` limit the valid peer numbers and ticks. The operations of `workload` replace
    those of the built-in store. Raises `ScenarioError` if the words are invalid.
    """
    if ticks is not None:
        check_tick(tick, ticks)
    if not words:
        raise ScenarioError(
            f"the action is missing after AT {tick}; write for example AT {tick} FAIL 3"
        )
    verb = "" if words[0].quoted else words[0].text.upper()
    if workload and verb.lower() in workload.operations:
        return workload.parse(LineParser(verb, workload.usage, words[1:], tick, peers, ticks))
    if workload and verb not in _fault_words():
        raise _unknown_operation(words[0].text, workload)
    bare = ['"' if word.quoted else word.text.upper() for word in words[:3]]
    for length in range(len(bare), 0, -1):
        if (verb := " ".join(bare[:length])) in VERBS:
            return VERBS[verb].parse(LineParser(verb, usage, words[length:], tick, peers, ticks))
    raise _unknown_verb(words[0].text)


def check_tick(tick: int, ticks: int) -> None:
    """Raise `ScenarioError` unless a run of `ticks` ticks has this `tick`."""
    if not 0 <= tick < ticks:
        raise ScenarioError(
            f"tick {tick} is not in this run, which has ticks 0 to {ticks - 1}; "
            "choose an earlier tick or raise TICKS"
        )


def suggest_verb(word: str) -> str:
    """Return the verb or verbs that `word` most likely means, or an empty string."""
    return suggest(word, _first_words(), _SYNONYMS)


def _first_words() -> list[str]:
    return list(dict.fromkeys(verb.split()[0] for verb in VERBS))


def _fault_words() -> list[str]:
    return [word for word in _first_words() if word.lower() not in OPERATIONS]


def check_verbs(workload: "DeclaredWorkload", needs_kill: bool = False) -> None:
    """Raise `ScenarioError` if an operation of `workload` has the same name as a fault.

    The name `kill` is allowed, unless `needs_kill` reserves it for the fault `KILL`.
    """
    faults = set(_fault_words()) - (frozenset() if needs_kill else SHARED_VERBS)
    if taken := [kind for kind in workload.operations if kind.upper() in faults]:
        raise ScenarioError(
            f"{workload.name}.{taken[0]}: {taken[0].upper()} is already the name of a fault; "
            "rename the operation"
        )


def _unknown_operation(word: str, workload: "DeclaredWorkload") -> ScenarioError:
    faults = {other: verb for other, verb in _SYNONYMS.items() if verb in _fault_words()}
    meant = suggest(word, [*map(str.upper, workload.operations), *_fault_words()], faults)
    forms = join_words(map(workload.usage, workload.operations))
    if meant:
        advice = f"did you mean {meant}?"
    else:
        advice = f"the operations of the workload {workload.name} are {forms}"
    return ScenarioError(f"unknown verb {shown(word)}; {advice}")


def _unknown_verb(word: str) -> ScenarioError:
    if word.upper() == "LOAD":  # `scenario.series` parses it, and so it is not in `VERBS`.
        return ScenarioError("LOAD stands for many actions, so it must be a line of the scenario")
    verbs = [*_first_words(), "LOAD"]
    meant = suggest(word, verbs, _SYNONYMS)
    advice = f"did you mean {meant}?" if meant else f"the verbs are {', '.join(verbs)}"
    return ScenarioError(f"unknown verb {shown(word)}; {advice}")
