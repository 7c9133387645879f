"""Judges answers to *why* by running again, with none of the code that found them.

`python -m tests.analysis.why.answer_checker ANSWERS RULES` judges as many answers that blame
something.
"""

import re
import sys
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from functools import cache, lru_cache
from itertools import combinations, count, islice
from random import Random
from typing import NamedTuple

from tests.checking.history.runs import FAULTS, HEAD, run_of, with_valid_lines

from ringscope import events
from ringscope.actions.operations import ClientOperation
from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.message import WhyMessage
from ringscope.analysis.why.operation import WhyOperation
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.scenario import parse_scenario


def random_scenario(seed: int, rules: int) -> str:
    """Return a scenario with a few faults, and clients that crowd around them."""
    random, lines = Random(seed), [(8, "CREATE k1 a")]
    for _ in range(random.randint(1, 6)):
        tick, (p, q) = random.randint(15, 60), random.sample(range(1, 7), 2)
        until = tick + random.randint(2, 45)
        lines.append((tick, random.choice(FAULTS).format(p=p, q=q, u=until)))
        lines.append((until, random.choice(["RESTART {}", "RESTART {} KEEP", "JOIN {}"]).format(p)))
    ticks = [tick + 4 for tick, _ in lines[1:]]
    for value in "bcdefghijklm":
        kind = random.choice(6 * ["READ", "UPDATE"] + ["CREATE", "DELETE"])
        written = f" {value}" if kind in ("UPDATE", "CREATE") else ""
        via = random.choice(["", f" VIA {random.randint(1, 6)}"])
        lines.append((random.choice(ticks) + random.randint(-8, 8), f"{kind} k1{written}{via}"))
    # Small quorums make wrong answers common.
    quorums = random.choice(["", "", "READ_QUORUM: 1\nWRITE_QUORUM: 1\n"])
    return with_valid_lines(f"{HEAD}{quorums}SEED: {seed}\nRULES: {rules}\n", lines)


def cluster_without(text: str, lines: Collection[str] = (), trace: bool = False) -> Cluster:
    """The lines are injected, since a scenario refuses a restart whose crash is left out."""
    timeline = parse_scenario(text, "test").timeline
    settings = parse_scenario(text.partition("AT ")[0], "test")
    actions = [action for action in timeline if str(action) not in lines]
    return Cluster(settings, actions=actions, trace=trace)


class Result(NamedTuple):
    transaction: int
    kind: str
    value: str | None
    started: int
    ended: int = 10**6
    outcome: str = ""

    @property
    def is_answered(self) -> bool:
        return self.outcome in ("success", "failure")


@lru_cache(maxsize=256)  # the operations of a run mostly blame the same lines
def results_without(
    text: str, lines: frozenset[str] = frozenset()
) -> dict[tuple[str, int], Result]:
    """Return what clients saw, by their line and the number of equal lines before it."""
    cluster = cluster_without(text, lines)
    timeline = [
        action for action in parse_scenario(text, "test").timeline if str(action) not in lines
    ]
    asked = [str(action) for action in timeline if isinstance(action, ClientOperation)]
    names = ((line, asked[:i].count(line)) for i, line in enumerate(asked))
    name_of, found = {}, {}
    while not cluster.finished:
        for event in cluster.advance(cluster.ticks):
            match event:
                case events.ActionRejected(action=ClientOperation()):
                    next(names)
                case events.OperationStarted(tick, number, kind, _, value):
                    name_of[number] = next(names)
                    found[name_of[number]] = Result(number, kind, value, tick)
                case events.OperationEnded(tick, number, _, _, value, _, outcome):
                    name = name_of[number]
                    found[name] = found[name]._replace(ended=tick, outcome=outcome, value=value)
    return found


def fits_one_copy(results: Collection[Result]) -> bool:
    """Try all orders; a write without an answer happens at any later time, or never."""

    @cache
    def fits(rest: frozenset[Result], value: str | None) -> bool:
        ends = [result.ended for result in rest if result.is_answered]
        for result in (result for result in rest if ends and result.started <= min(ends)):
            is_allowed = (value is None) == (result.kind == "create")
            if is_allowed == (result.outcome == "failure"):
                continue
            if is_allowed and result.kind == "read" and result.value != value:
                continue
            if fits(rest - {result}, result.value if is_allowed else value):
                return True
        return not ends

    return fits(frozenset(results), None)


def is_wrong(result: Result, results: Collection[Result]) -> bool | None:
    """Return whether a result contradicts earlier ones; None: others contradict each other."""
    known = [
        other._replace(outcome="") if other.ended > result.ended else other for other in results
    ]
    if fits_one_copy(known):
        return False
    earlier = [other for other in known if other.ended < result.ended]
    others = earlier + [
        other._replace(outcome="") for other in known if other not in (result, *earlier)
    ]
    if fits_one_copy([*others, result._replace(outcome="")]) and not fits_one_copy(
        [*others, result]
    ):
        return True
    return None


def root_lines(explanation: Explanation) -> set[str]:
    roots = " ".join(step.text for step in explanation.steps if step.part == "root")
    return {*re.findall(r"\((AT .*?)\)\.", roots)}


def are_causes(lines: set[str], prevents: Callable[[frozenset[str]], bool]) -> bool:
    """Return whether leaving out all lines prevents it, and each can make the difference."""
    prevents = cache(prevents)
    parts = [frozenset(some) for n in range(len(lines)) for some in combinations(sorted(lines), n)]
    return prevents(frozenset(lines)) and all(
        any(prevents(part | {line}) and not prevents(part) for part in parts) for line in lines
    )


class CheckedAnswer(NamedTuple):
    kind: str
    is_true: bool
    explanation: Explanation


def check_operation_answer(
    text: str, name: tuple[str, int], results: dict[tuple[str, int], Result]
) -> Iterator[CheckedAnswer]:
    result = results[name]
    explanation = WhyOperation(result.transaction).answer(run_of(text))
    kind = "wrong" if "wrong answer" in explanation.question else result.outcome
    if result.is_answered and is_wrong(result, results.values()) == (kind != "wrong"):
        yield CheckedAnswer("verdict", False, explanation)

    def ends_better(lines: frozenset[str]) -> bool:
        others = results_without(text, lines)
        if (other := others.get(name)) is None:
            return False
        if kind == "wrong":
            if not other.is_answered:  # no wrong answer either; but a restart is no fault
                return bool(other.outcome) and not all(re.search("RESTART|JOIN", n) for n in lines)
            wrong = is_wrong(other, others.values())
            return others != results if wrong is None else not wrong
        return {
            "lost": other.outcome != "lost",
            "timeout": other.is_answered,
            "failure": other.outcome == "success",
            "success": other.outcome == "success" and other.ended < result.ended,
        }[kind]

    roots = " ".join(step.text for step in explanation.steps if step.part == "root")
    clients = {*map(int, re.findall(r"operation (\d+) had", roots))}
    lines = root_lines(explanation) | {
        n[0] for n, other in results.items() if other.transaction in clients
    }
    if kind in ("wrong", "timeout", "lost") or root_lines(explanation):
        faults = (
            fault for fault in parse_scenario(text, "test").timeline if isinstance(fault, Fault)
        )
        others = {str(fault) for fault in faults if fault.tick <= result.ended} - lines
        left_out = (line for line in sorted(others) if f"without {line}" not in repr(explanation))
        # These two endings mean that the explanation does not name all the lines.
        if not re.search("or without (any one of|one other line)", repr(explanation)):
            yield CheckedAnswer(
                "complete", not any(ends_better(frozenset([n])) for n in left_out), explanation
            )
    if longer := re.search(
        r"(OPERATION_TIMEOUT: \d+) instead of .* after (\d+) ticks", repr(explanation)
    ):
        other = results_without(f"{longer[1]}\n{text}")[name]
        yield CheckedAnswer("time", other.ended - other.started == int(longer[2]), explanation)
    if not lines:
        return
    is_true = are_causes(lines, ends_better)
    if is_true and (claim := re.search(r" the operation would have (.*?)[.,]", explanation.answer)):
        other = results_without(text, frozenset(lines))[name]
        done = {"success": "succeeded", "failure": "failed", "timeout": "timed out"}.get(
            other.outcome, "been lost"
        )
        is_true = claim[1] in (
            f"{done} at tick {other.ended}",
            f"got '{other.value}' at tick {other.ended}",
            f"taken {other.ended - other.started} ticks",
        )
    yield CheckedAnswer(kind, is_true, explanation)


def check_detection_answer(
    text: str, event: events.MembersSuspected | events.MembersRemoved
) -> Iterator[CheckedAnswer]:
    by, of = int(event.observers[0]), int(event.members[0])
    suspects = isinstance(event, events.MembersSuspected)
    explanation = WhyDetection("suspect" if suspects else "remove", by, of, event.tick + 1).answer(
        run_of(text)
    )

    def prevents(lines: frozenset[str]) -> bool:
        cluster = cluster_without(text, lines)
        while cluster.tick <= event.tick:
            cluster.advance(event.tick + 1)
        seen = int(cluster.group.last_seen[by - 1, of - 1])
        return seen >= 0 and not (suspects and event.tick - seen > cluster.scenario.t_fail)

    if lines := root_lines(explanation):
        yield CheckedAnswer("detection", are_causes(lines, prevents), explanation)


def check_loss_answer(text: str, sent: events.MessagesSent, number: int) -> CheckedAnswer:
    """Only the same past has the same message, so the faults end just before it is sent."""
    explanation = WhyMessage(f"{sent.tick}{sent.layer[0]}{number}").answer(run_of(text))

    def gets_through(lines: frozenset[str]) -> bool:
        cluster = cluster_without(text, trace=True)
        while cluster.tick < sent.tick:
            cluster.step()
        cluster.active_faults.end(lambda fault: str(fault) in lines)
        layers = {e.layer: e for e in cluster.step() if isinstance(e, events.MessagesSent)}
        return layers[sent.layer].fates[number] not in (1, 2)

    return CheckedAnswer(
        "message",
        are_causes({*re.findall(r"\((AT .*?)\)", explanation.answer)}, gets_through),
        explanation,
    )


def check_answers_of_run(seed: int, rules: int) -> Iterator[CheckedAnswer]:
    """Judge all operations of a random run, one detection and one lost message."""
    text, random = random_scenario(seed, rules), Random(seed)
    results = results_without(text)
    for name in results:
        yield from check_operation_answer(text, name, results)
    cluster = cluster_without(text, trace=True)
    past = [event for _ in range(cluster.ticks) for event in cluster.step()]
    if found := [e for e in past if isinstance(e, events.MembersSuspected | events.MembersRemoved)]:
        yield from check_detection_answer(text, random.choice(found))
    begins = {event.tick for event in past if isinstance(event, events.FaultBegan)}
    sent = [e for e in past if isinstance(e, events.MessagesSent) and e.tick not in begins]
    if lost := [(e, n) for e in sent for n, outcome in enumerate(e.fates) if outcome in (1, 2)]:
        yield check_loss_answer(text, *random.choice(lost))


if __name__ == "__main__":
    answers, rules = map(int, sys.argv[1:])
    tally: Counter[tuple[str, bool]] = Counter()
    for seed, checked in islice(
        ((s, checked) for s in count() for checked in check_answers_of_run(s, rules)), answers
    ):
        tally[checked.kind, checked.is_true] += 1
        if not checked.is_true:
            explanation = checked.explanation
            print(
                f"{random_scenario(seed, rules)}{checked.kind}: "
                f"{explanation.question} {explanation.answer}\n"
            )
    print(sorted(tally.items()))
