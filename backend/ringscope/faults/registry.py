r"""All verbs of the timeline, and the way from `AT <tick> VERB ...` to an action.

`.conf` files, REST and the page's buttons all use it, so a line has one meaning everywhere.  Verbs
and keywords are case-insensitive.  A key or value with blanks, `"`, `\` or `#`, or equal to VIA,
needs double quotes.
"""

import re
from typing import TYPE_CHECKING

from ringscope.actions.action import Action
from ringscope.actions.line_parser import LineParser, ScenarioError, Token, tokenize
from ringscope.actions.operations import OPERATIONS, ClientOperation
from ringscope.faults import messages, network, peers, steps
from ringscope.faults.fault import Fault
from ringscope.faults.spelling import SHARED_VERBS, respell_action
from ringscope.faults.validation import TimelineValidator
from ringscope.intake.values import UnreadableError, read_whole, shown, suggest
from ringscope.phrasing import join_words

if TYPE_CHECKING:
    from ringscope.workloads.declared import DeclaredWorkload

#: By the words that a line begins with.
VERBS: dict[str, type[Action]] = {}
#: What actions are called elsewhere.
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
#: More peers than any cluster has, for lines that were valid when they took effect.
ANY_PEER = 1 << 20


def register(action: type[Action]) -> None:
    """Add the class of an action to the verbs; a fault also gets its form and manual entry."""
    VERBS[action.verb()] = action


# The order is that of the palette.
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
    """Return every kind of fault, in the order of the palette."""
    return [action for action in VERBS.values() if issubclass(action, Fault)]


def validate(timeline: TimelineValidator, action: Action, line: int) -> None:
    """Check the next action, which is on `line`, against those before; raises `ScenarioError`."""
    if isinstance(action, Fault):
        timeline.accept(action, line, action.validate)
    elif isinstance(action, ClientOperation) and action.via is not None:
        via = action.via
        timeline.accept(action, line, lambda timeline: timeline.require_running(via))


def split_tick(line: str) -> tuple[int, list[Token]]:
    """Return the tick of `AT <tick> ...`, and the other words."""
    words = tokenize(line)
    if not words or not words[0].is_keyword("AT"):
        raise ScenarioError(f"expected AT <tick> VERB ..., found {line[:80]!r}; see AT 120 FAIL 3")
    try:
        return read_whole(words[1].text if words[1:] else "", 0), words[2:]
    except UnreadableError as error:
        found = shown(error.text) if words[1:] else "nothing"
        advice = error.advice or "see AT 120 FAIL 3"
        raise ScenarioError(f"AT needs a whole number of ticks, found {found}; {advice}") from None


def parse_line(
    line: str,
    peers: int = ANY_PEER,
    ticks: int | None = None,
    workload: "DeclaredWorkload | None" = None,
) -> Action:
    """Return the action of `AT <tick> VERB ...` in the plain spelling; see `parse_action`."""
    tick, words = split_tick(line)
    return parse_tokens(words, tick, peers, ticks, workload)


def parse_action(
    line: str,
    tick: int,
    peers: int = ANY_PEER,
    ticks: int | None = None,
    workload: "DeclaredWorkload | None" = None,
) -> Action:
    """Return the action of `line`, a timeline line as it is typed, without `AT <tick>`.

    peers: highest number of a peer so far; JOIN may also name the next one.
    ticks: length of the run, None: any.
    workload: its operations take the place of the store's.  Raises `ScenarioError`.
    """
    if timed := re.match(r"(?i)\s*AT\s+(\d{1,18})[\s,:]+", line):
        line = line[timed.end() :]
        if int(timed[1]) != tick:
            raise ScenarioError(
                f"this action takes effect at tick {tick}, not {timed[1]}; write {shown(line)} "
                "without AT, or add the line to the scenario"
            )
    return parse_tokens(tokenize(respell_action(line, VERBS)), tick, peers, ticks, workload)


def usage(verb: str) -> str:
    """Return examples of a verb, and the shortest one of each that begins with it."""
    own = VERBS[verb].usage() if verb in VERBS else ()
    longer = [action.usage()[0] for other, action in VERBS.items() if other.startswith(f"{verb} ")]
    *first, last = [*own, *longer]
    return f"{', '.join(first)} or {last}" if first else last


def parse_tokens(
    words: list[Token],
    tick: int,
    peers: int,
    ticks: int | None,
    workload: "DeclaredWorkload | None" = None,
) -> Action:
    """Return the action of the words after `AT <tick>`; see `parse_action`."""
    if ticks is not None and not 0 <= tick < ticks:
        raise ScenarioError(
            f"tick {tick} is not in this run, which has ticks 0 to {ticks - 1}; "
            "choose an earlier tick or raise TICKS"
        )
    if not words:
        raise ScenarioError(f"expected what to do at tick {tick}; write AT {tick} FAIL 3")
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


def suggest_verb(word: str) -> str:
    """Return the verb or verbs that `word` most likely means, or an empty string."""
    return suggest(word, _first_words(), _SYNONYMS)


def _first_words() -> list[str]:
    return list(dict.fromkeys(verb.split()[0] for verb in VERBS))


def _fault_words() -> list[str]:
    return [word for word in _first_words() if word.lower() not in OPERATIONS]


def check_verbs(workload: "DeclaredWorkload", needs_kill: bool = False) -> None:
    """Raise `ScenarioError` if a line could not tell an operation of `workload` from a fault.

    needs_kill: its peers assume that they crash only by `KILL`.
    """
    faults = {*_fault_words()} - (frozenset() if needs_kill else SHARED_VERBS)
    if taken := [kind for kind in workload.operations if kind.upper() in faults]:
        raise ScenarioError(
            f"{workload.name}.{taken[0]}: {taken[0].upper()} is a fault; rename the operation"
        )


def _unknown_operation(word: str, workload: "DeclaredWorkload") -> ScenarioError:
    faults = {other: verb for other, verb in _SYNONYMS.items() if verb in _fault_words()}
    meant = suggest(word, [*map(str.upper, workload.operations), *_fault_words()], faults)
    forms = join_words(map(workload.usage, workload.operations))
    advice = f"did you mean {meant}?" if meant else f"the workload {workload.name} has {forms}"
    return ScenarioError(f"unknown verb {shown(word)}; {advice}")


def _unknown_verb(word: str) -> ScenarioError:
    meant = suggest_verb(word)
    advice = f"did you mean {meant}?" if meant else f"the verbs are {', '.join(_first_words())}"
    return ScenarioError(f"unknown verb {shown(word)}; {advice}")
