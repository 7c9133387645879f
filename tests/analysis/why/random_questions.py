"""Asks every kind of question about random runs, and holds each fact of the answers against them.

`python -m tests.analysis.why.random_questions EXPLANATIONS [FIRST SEED]` judges as many.
"""

import sys
import traceback
from collections import Counter
from contextlib import suppress
from itertools import count
from pathlib import Path
from random import Random
from shutil import which
from typing import get_args

from tests.analysis.why import answer_checker
from tests.analysis.why.fact_checks import check, check_headline
from tests.analysis.why.fact_checks.headlines import CAUSAL_WORD, EFFECTS, HEADLINES_MET
from tests.analysis.why.observed import SimulatedRun
from tests.checking.history.runs import FAULTS

from ringscope import events as e
from ringscope.analysis.why.check import explain_check
from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.incident import WhyIncident
from ringscope.analysis.why.key_copies import WhyKey
from ringscope.analysis.why.listing import WhyListed
from ringscope.analysis.why.message import WhyMessage
from ringscope.analysis.why.operation import explain_each
from ringscope.analysis.why.violation import WhyProperty
from ringscope.benchmarks.planted import BUGS, planted_source
from ringscope.grading.submissions.current_grade import causes_of_check
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError
from ringscope.simulation.scenario import ScenarioError, parse_scenario
from ringscope.simulation.scenario.rules import NEWEST_RULES
from ringscope.simulation.scenario.with_node import node_code, parse_with_node
from ringscope.support.testcases import NODES_DIR

SOLUTION = Path(__file__).parents[2] / "peers/cpp" / "solution"
SHOWN = Path(__file__).parents[1] / "search" / "shown"
#: Nodes with their edits, most of them bugs, so that much goes wrong.
NODES = (
    (
        "raft.py",
        "self.role, self.leader, self.commit_index =",
        'self.disk["log"] = [(0, None)]; {}',
    ),
    ("store.py", "", ""),
    ("gossip.py", "", ""),
    ("swim.py", "", ""),
    ("counter.py", "", ""),
    ("benchmark/lease.py", '"server", "unknown"', '"server", None'),
    ("benchmark/backup.py", "", ""),
    ("benchmark/abd.py", "// 2", "// 4"),
)
#: These facts name lines that a repeated run has tested, or they quote the text of a checker.
WITH_CAUSAL_WORDS = {
    "MemberSilent", "DetectionJudged", "StillInForce",
    "CheckJudged", "DefectFound", "PropertyViolated", "StoreWaits", "WrongResult",
}  # fmt: skip
_READ, _CRASH = "CRUD_TEST: READ\nKEYS: 3\nTICKS: 300", "SINGLE_FAILURE: 1\nTICKS: 155"
_NEEDS_ALL = "Coordinators do not log success although a quorum succeeded"
#: Edits that cost points in a test of the course, with the titles of the defects that fit them.
PLANTED = (
    (
        "store.py",
        "self.store.setdefault(key, value)",
        "pass",
        _READ,
        ["Replicas do not have the key"],
    ),
    ("store.py", "def members_changed(", "def unused(", _READ, ["Lost copies are not replaced"]),
    ("store.py", "QUORUM = 2", "QUORUM = 3", _READ, [_NEEDS_ALL]),
    ("gossip.py", "del self.members[peer]", "pass", _CRASH, ["Failed peers are not removed"]),
    (
        "gossip.py",
        "T_CLEANUP = 20",
        "T_CLEANUP = 1",
        _CRASH,
        ["An entry times out too early", "Live peers are removed"],
    ),
    (
        "gossip.py",
        "self.gossip(sender)",
        "pass",
        _CRASH,
        ["A message arrives, but no member is stored"],
    ),
)


def with_faults(random, head, parse, peers, first, operations):
    """Return a run with a few faults from tick `first` on, and operations of these kinds."""
    lines = [(first - 6, "CREATE k a")] if "create" in operations else []
    for _ in range(random.randint(0, 3)):
        tick, (p, q) = first + random.randint(0, 25), random.sample(range(1, peers + 1), 2)
        until = tick + random.randint(2, 25)
        lines.append((tick, random.choice([*FAULTS, *4 * ["FAIL {p}"]]).format(p=p, q=q, u=until)))
        lines.append((until, random.choice(["RESTART {}", "RESTART {} KEEP"]).format(p)))
    for value in "bcdef" if operations else ():
        kind = random.choice(sorted(operations))
        written = f" {value}" if kind in ("create", "update") else ""
        lines.append((first + random.randint(0, 45), f"{kind.upper()} k{written}"))
    for tick, line in sorted(lines):
        with suppress(ScenarioError):
            parse(f"{head}AT {tick} {line}\n")
            head += f"AT {tick} {line}\n"
    return RunInputs.of(parse(head))


def store_run(seed):
    text = answer_checker.random_scenario(seed, Random(seed).choice([6, 7, 8, *3 * [NEWEST_RULES]]))
    return RunInputs.of(parse_scenario(text, "test"))


def odd_store_run(seed):
    """A store that lacks a rule or has little time, or an outage; its lines are injected."""
    random = Random(seed)
    settings, _, lines = answer_checker.random_scenario(seed, NEWEST_RULES).partition("AT ")
    lines = f"AT {lines}".splitlines()
    odd = random.choice(["OPERATION_TIMEOUT: 4", f"STORE: CASE-{random.randint(1, 10)}", ""])
    if not odd:
        peers = random.sample(range(1, 7), 6)
        lines = ["AT 8 CREATE k1 a", *(f"AT {20 + 6 * n} FAIL {p}" for n, p in enumerate(peers))]
        lines += [f"AT 55 RESTART {p}{random.choice(['', *3 * [' KEEP']])}" for p in peers[:-1]]
        lines += [f"AT {tick} READ k1" for tick in sorted(random.sample(range(57, 110), 3))]
    return RunInputs("odd", f"{settings}{odd}\n", seed, tuple(lines))


def edited_node(name, old, new):
    source = (NODES_DIR / name).read_text("utf-8")
    assert old in source
    return from_source("node", source.replace(old, new.format(old)) if old else source)


def python_run(seed):
    code = edited_node(*NODES[seed % len(NODES)])
    head = f"MAX_NNB: 4\nTICKS: 110\nSEED: {seed}\n"
    operations = () if code.workload else code.operations
    return with_faults(
        Random(seed), head, lambda t: parse_with_node(t, "test", "test", code), 4, 25, operations
    )


def planted_run(seed):
    """The scenario that shows a planted bug, and a further fault; most violate a property."""
    random, name = Random(seed), [*BUGS][seed % len(BUGS)]
    text = (SHOWN / f"{name}.conf").read_text("utf-8")
    code = from_source("node", planted_source(name))
    scenario = parse_with_node(text, "test", "test", code)
    tick, peer = random.randrange(scenario.ticks - 5), random.randint(1, scenario.peers)
    text += f"AT {tick} CLOG FROM {peer} TO ALL UNTIL {tick + random.randint(1, 5)}\n"
    return RunInputs.of(parse_with_node(text, "test", "test", code))


def cpp_run(seed):
    code, head = node_code(SOLUTION), f"MAX_NNB: 5\nTICKS: 125\nSEED: {seed}\n"
    return with_faults(
        Random(seed),
        head,
        lambda t: parse_with_node(t, "test", "test", code),
        5,
        62,
        code.operations,
    )


def course_run(seed):
    """One of the course's tests, with clicks that may cost points."""
    random = Random(seed)
    test = random.choice(
        ["CRUD_TEST: READ\nKEYS: 3", "CRUD_TEST: UPDATE\nKEYS: 3", "SINGLE_FAILURE: 1"]
    )
    clicks = [
        f"AT {random.randint(110, 290)} FAIL {peer}" for peer in random.sample(range(2, 11), 2)
    ]
    clicks[0] = random.choice([clicks[0], "AT 130 READ invalidKey", "AT 140 FAIL RANDOM"])
    clicks = sorted(
        [*clicks, f"AT {random.randint(110, 290)} PAUSE 1 UNTIL 300"][: random.randint(1, 3)]
    )
    return RunInputs("course", f"MAX_NNB: 10\nTICKS: 320\n{test}\n", seed, tuple(clicks))


def graded_run(seed):
    """One of the course's tests on a Python node with a planted bug."""
    *edit, test, _ = PLANTED[seed % len(PLANTED)]
    text = f"MAX_NNB: 10\n{test}\nSEED: {seed}\n"
    return RunInputs.of(parse_with_node(text, "test", "test", edited_node(*edit)))


RUNS = {
    "store": store_run, "odd": odd_store_run, "Python": python_run, "C++": cpp_run,
    "course": course_run, "graded": graded_run, "planted": planted_run,
}  # fmt: skip


def simulated(kind, seed):
    run = SimulatedRun(RUNS[kind](seed))
    if kind == "graded":
        run.defects = PLANTED[seed % len(PLANTED)][-1]
    return run


def explanations(run, random):
    """Yield answers to questions of every kind that a run allows."""
    rerun, asked = run.inputs.rerun(), []

    def some(things, most):
        return random.sample(things, min(most, len(things)))

    yield from explain_each(rerun, sorted(some([*run.started], 8)))
    by_kind = {message.kind: name for name, message in some([*run.messages.items()], 200)}
    lost = [name for name, message in run.messages.items() if message.arrival != message.tick + 1]
    asked += map(WhyMessage, [*some([*by_kind.values()], 4), *some(lost, 1)])
    for event in some([*run.of(e.MembersSuspected), *run.of(e.MembersRemoved)], 2):
        verb = "suspect" if isinstance(event, e.MembersSuspected) else "remove"
        asked.append(
            WhyDetection(verb, int(event.observers[0]), int(event.members[0]), event.tick + 1)
        )
    ticks = range(1, run.scenario.ticks + 1)
    if run.scenario.peers > 1:
        pair = random.sample(range(1, run.scenario.peers + 1), 2)
        asked.append(WhyListed(*pair, random.choice(ticks)))
    asked += [WhyKey(event.key, random.choice(ticks)) for event in some(run.of(e.CopyStored), 1)]
    asked += [WhyKey(op.key) for op in some([op for op in run.started.values() if op.writes], 1)]
    incidents = [*run.of(e.PeerFailed), *run.of(e.FaultBegan), *run.of(e.FaultEnded)]
    asked += [WhyIncident(event.tick) for event in some(incidents, 1)]
    for query in asked:
        with suppress(QueryError):  # a peer that is down, or a key before its first write
            yield query.answer(rerun)
    for name in dict.fromkeys(
        verdict.name for verdict in run.verdicts if verdict.standing == "violated"
    ):
        yield WhyProperty(name).answer(rerun)
    for failed in some([checked for checked in run.checks.values() if not checked.passed], 2):
        yield explain_check(run.inputs, failed.id, run.scenario.ticks, advise=causes_of_check)


def false_facts(explanation, run, kinds):
    """Yield each false fact of an explanation with the assertion that it fails; count `kinds`."""
    assert " ".join([explanation.answer, *explanation.notes]) == " ".join(
        fact.text for fact in explanation.facts
    )
    assert all(step.text == step.fact.text for step in explanation.steps)
    assert len(explanation.facts) - len(explanation.notes) <= 2
    assert not [step for step in explanation.steps if step.text in explanation.answer], explanation
    assert [step.tick for step in explanation.steps] == sorted(
        step.tick for step in explanation.steps
    ), explanation
    stated = [(fact, ()) for fact in explanation.facts]
    stated += [
        (step.fact, [run.messages[ref.id] for ref in step.messages]) for step in explanation.steps
    ]
    for fact, refs in stated:
        kinds[type(fact).__name__] += 1
        try:
            check(fact, run, refs)
            assert type(fact).__name__ in WITH_CAUSAL_WORDS or not CAUSAL_WORD.search(fact.text)
        except (AssertionError, AttributeError, LookupError) as error:
            yield f"{fact.text}\n{fact}\n{traceback.extract_tb(error.__traceback__)[-1].line}"
    try:
        check_headline(explanation, run)
    except (AssertionError, AttributeError, LookupError, ValueError) as error:
        line = traceback.extract_tb(error.__traceback__)[-1].line
        yield f"{explanation.headline}\n{error!r}\n{line}"


def check_facts(kind, seed, kinds):
    """Yield for each explanation of a random run what is false in it, with the run."""
    run = simulated(kind, seed)
    for explanation in explanations(run, Random(seed)):
        yield [
            f"{kind} {seed}: {explanation.question}\n{report}"
            for report in false_facts(explanation, run, kinds)
        ]


if __name__ == "__main__":
    wanted, first = (*map(int, sys.argv[1:]), 0)[:2]
    rota = [*4 * ["store"], *3 * ["odd"], *6 * ["Python"], *3 * ["planted"], "course", "graded"]
    rota += ["C++"] if which("g++") else []
    facts, checked, wrong = Counter(), Counter(), 0
    for seed in count(first):
        kind = Random(f"kind {seed}").choice(rota)
        try:
            for false in check_facts(kind, seed, facts):
                checked[kind], wrong = checked[kind] + 1, wrong + bool(false)
                print(*false, sep="\n\n", end="\n\n" if false else "", flush=True)
        except Exception:
            wrong += 1
            print(kind, seed, traceback.format_exc(limit=-3), flush=True)
        if checked.total() >= wanted:
            break
    print(f"{wrong} of {dict(checked)} are false; {facts.total()} facts of {len(facts)} kinds")
    print("Headlines:", dict(HEADLINES_MET))
    print("Never a headline:", *(n for n in EFFECTS if not {n, f"so {n}"} & {*HEADLINES_MET}))
    print("Never stated:", *sorted({cls.__name__ for cls in get_args(AnyFact)} - {*facts}))
