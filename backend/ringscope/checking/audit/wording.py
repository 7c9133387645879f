"""Put faults, and the harm that followed them, into words.

Each form states what was measured, so that a test can check it against the run's events. None says
whether the code has a bug, or uses the words of the result: `checking.result` does that.
"""

from collections import Counter
from collections.abc import Sequence

from ringscope.checking.audit.finding import AUDIT_ERROR, DAMAGED_KEYS, UNHELD_KEYS, Finding
from ringscope.checking.audit.report import KeyCounts
from ringscope.checking.audit.unanswered import Limit, Unanswered
from ringscope.checking.history.incidents import Incident
from ringscope.events import OperationEnded
from ringscope.support.phrasing import join_words, name_peers, pluralize, verb

#: The nouns for lasting faults, by the first word of their line.
_LASTING_FAULTS = {
    "PAUSE": "pause", "SLOW": "slowdown", "SKEW": "clock error", "CHURN": "churn",
    "DROP": "message loss", "CUT": "link cut", "PARTITION": "network split",
    "DELAY": "message delay", "DUPLICATE": "message duplication", "REORDER": "message reordering",
    "CLOG": "clogged link", "FLAP": "flapping", "FAIL": "crash",
}  # fmt: skip
_CHANGES_OF_PEERS = {
    "crashed": "crash", "leaving": "shutdown", "left": "shutdown", "joined": "addition",
    "returned": "restart", "started": "start",
}  # fmt: skip
#: The words for one key and for several keys, by the field of `KeyCounts`.
_KEY_STATES = {
    "lost": ("is lost", "are lost"),
    "wrong": ("is wrong", "are wrong"),
    "returned": ("is back after a delete", "are back after a delete"),
    "unanswered": ("is unreadable", "are unreadable"),
    "unchecked": ("is not checked", "are not checked"),
    "intact": ("is intact", "are intact"),
}
#: The outcome of one operation and of several, by the field `logged` of their ends.
_MISSING_ANSWERS = {
    "": ("got no answer in time", "got no answer in time"),
    "fail": ("was logged as failed", "were logged as failed"),
    "unclear": ("got no clear answer", "got no clear answer"),
}
#: The harm in a few words, by the kind of its finding.
_HEADLINES = {
    "code": "The code had an error",
    AUDIT_ERROR: "The code had an error",
    UNHELD_KEYS: "A write was on no running peer",
    "consistency": "A client got a wrong answer",
    "durability": "A write was lost",
    "progress": "An operation did not succeed",
    "completeness": "A member list was wrong",
    "agreement": "The member lists differed",
    "accuracy": "A live peer was removed",
}
#: A longer list of faults does not fit in a headline, so it is replaced by their number.
_MAX_FAULT_CHARACTERS = 40


def as_clause(text: str) -> str:
    """Return a sentence in the form that follows a colon. A name at its start stays as it is."""
    word = text.partition(" ")[0]
    return text[0].lower() + text[1:] if word.isalpha() and word.istitle() else text


def describe_active_fault(incident: Incident) -> str:
    """Say that a lasting fault keeps the peers from recovering, and when or how it ends."""
    name = name_faults([incident])
    until = getattr(incident.fault, "until", None)
    if until is None:
        return f"the {name} is still active. End it to see whether the peers recover."
    return f"the {name} lasts until tick {until}."


def name_faults(incidents: Sequence[Incident]) -> str:
    """Return a noun phrase for all `incidents`, such as "crash of peers 2 and 3" or "5 faults"."""
    peers_by_noun = _group_peers_by_noun(incidents)
    nouns_by_peers: dict[tuple[int, ...], list[str]] = {}
    for noun, peers in peers_by_noun.items():
        nouns_by_peers.setdefault(tuple(sorted(peers)), []).append(noun)
    text = join_words(
        f"{join_words(nouns)} of {name_peers(peers)}" if peers else join_words(nouns)
        for peers, nouns in nouns_by_peers.items()
    )
    if len(peers_by_noun) > 1 and len(text) > _MAX_FAULT_CHARACTERS:
        return pluralize(len({incident.action for incident in incidents}), "fault")
    return text


def _group_peers_by_noun(incidents: Sequence[Incident]) -> dict[str, set[int]]:
    """Return the affected peers for each noun, such as "crash". A network fault has none."""
    lasting = {incident.action for incident in incidents if incident.fault}
    peers_by_noun: dict[str, set[int]] = {}
    for incident in incidents:
        if fault := incident.fault:
            noun = _LASTING_FAULTS.get(fault.verb().split()[0], f"fault {fault.verb()}")
        elif incident.action in lasting:
            continue  # For example, churn stands for all of its crashes and restarts.
        else:
            noun = _CHANGES_OF_PEERS[incident.kind]
        peers = peers_by_noun.setdefault(noun, set())
        if incident.peer:
            peers.add(incident.peer)
    return peers_by_noun


def describe_damage(keys: KeyCounts, example: str | None = None, state: str = "") -> str:
    """Return a clause such as "13 of 100 keys are lost, 2 are wrong and 85 are intact".

    `example` is a damaged key to name, and `state` is the field of `keys` that counts it.
    """
    clauses: list[str] = []
    for name, (singular, plural) in _KEY_STATES.items():
        if count := getattr(keys, name):
            total = "" if clauses else f" of {pluralize(keys.total, 'key')}"
            clauses.append(f"{count:,}{total} {verb(count, singular, plural)}")
            if example and name == state:
                clauses[-1] += f" (see key {example})"
    return join_words(clauses)


def name_harm(finding: Finding, keys: KeyCounts | None) -> str:
    """Return the start of a headline, such as "13 keys are lost". `keys` are from the audit."""
    if finding.timeouts:
        return "An operation did not succeed"
    if finding.kind != DAMAGED_KEYS:
        return _HEADLINES.get(finding.kind, f"The guarantee “{finding.kind}” was violated")
    words = "is damaged", "are damaged"
    for state in ("lost", "wrong", "returned", "unanswered"):
        if keys and getattr(keys, state) == finding.cases:
            words = _KEY_STATES[state]
    return f"{pluralize(finding.cases, 'key')} {verb(finding.cases, *words)}"


def describe_limit(limit: Limit) -> str:
    """Return the sentence that follows harm for which `limit` is exceeded."""
    return f"This is beyond the limits: {limit.clause}."


def describe_final_read(read: OperationEnded) -> str:
    """Describe the outcome of the audit's `read` of an unreadable key."""
    outcome, _ = _MISSING_ANSWERS[read.logged]
    subject = f"key {read.key}" if read.key else "the data"
    return f"A read of {subject} through peer {read.coordinator} {outcome}."


def describe_missing_answer(entry: Unanswered, late_tick: int | None = None) -> str:
    """Describe an operation's outcome. `late_tick` is the tick of its late answer, if any."""
    operation = entry.operation
    subject = f"“{operation.asked}” through peer {operation.coordinator}"
    if entry.line:
        return f"The logged line “{entry.line}” could not be matched to {subject}."
    if late_tick is not None:
        return f"{subject} timed out at tick {entry.tick}, and was answered at tick {late_tick}."
    if entry.logged == "fail":
        return f"{subject} was logged as failed at tick {entry.tick}."
    clear = "clear " if entry.logged else ""
    return f"{subject} got no {clear}answer by tick {entry.tick}."


def count_missing_answers(entries: Sequence[Unanswered], first: int, last: int) -> str:
    """Return a clause about all `entries`, which have ended from tick `first` to tick `last`."""
    counts = Counter[str](entry.logged for entry in entries)
    clauses: list[str] = []
    for logged, words in _MISSING_ANSWERS.items():
        if count := counts[logged]:
            number = f"{count:,}" if clauses else pluralize(count, "operation")
            clauses.append(f"{number} {verb(count, *words)}")
    return f"from tick {first} to {last}, {join_words(clauses)}"
