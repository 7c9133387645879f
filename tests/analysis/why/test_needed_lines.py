"""Each fault without which an outcome does not happen is a root cause, or a named doubt."""

from contextlib import closing, suppress
from pathlib import Path
from random import Random

import pytest
from tests.analysis.why.observed import SimulatedRun
from tests.analysis.why.random_questions import edited_node
from tests.checking.history.runs import FAULTS

from ringscope import events as e
from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.facts.counterfactuals import MaybeLuck
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.violation import WhyProperty
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError, parse_scenario
from ringscope.simulation.scenario.with_node import parse_with_node

CASES = Path(__file__).with_name("cases")
VOTES = from_source("votes", (CASES / "votes.py").read_text("utf-8"))
OF_MESSAGES = [
    f"{verb} {{kind}}{more} FROM {{p}} TO {ends}"
    for verb, more in (("DROP", ""), ("DELAY", " BY 6"), ("DUPLICATE", ""))
    for verb, ends in ((f"{verb} MESSAGE", "{q}"), (f"{verb} MESSAGES", "OTHERS UNTIL {u}"))
]
#: They make wrong answers of `Votes` common.
FOR_VOTES = ["PARTITION 1,2 | 3-6 UNTIL {u}", "DUPLICATE MESSAGES answer UNTIL {u}"]


def named(explanation):
    doubts = (fact for fact in explanation.facts if isinstance(fact, MaybeLuck))
    return {*explanation.without, *(line for fact in doubts for line in fact.lines)}


@pytest.mark.parametrize("query", [WhyOperation(2), WhyProperty("consistency")])
@pytest.mark.parametrize("ticks", [58, 80])
def test_duplicate_is_a_root_cause_even_if_the_rerun_ends_before_the_answer(query, ticks):
    text = (CASES / "votes.conf").read_text("utf-8").replace("58", str(ticks))
    scenario = parse_with_node(f"{text}AT 44 DUPLICATE 0.5 UNTIL 46", "", "", VOTES)
    assert {*query.answer(RunInputs.of(scenario).rerun()).without} == {
        "AT 40 PARTITION 1,2 | 3,4 UNTIL 55",
        "AT 49 DUPLICATE MESSAGE answer FROM 3 TO 4",
    }


def random_run(seed):
    """A short run of the store or of a node, which ends soon after its last operation."""
    random = Random(seed)
    code = [None, None, VOTES, VOTES, edited_node("gossip.py", "", "")][seed % 5]
    kind = "answer" if code is VOTES else "gossip"
    text = f"MAX_NNB: 6\nTICKS: {random.randint(50, 75)}\nSEED: {seed}\n"
    text += "" if code else random.choice(["", "READ_QUORUM: 1\nWRITE_QUORUM: 1\n"])
    lines = [(random.randint(15, 30), "CREATE k a")]
    lines += [(random.randint(25, 46), f"READ k VIA {random.randint(1, 6)}") for _ in range(3)]
    faults = random.choices([*FAULTS, *OF_MESSAGES, "FORGET {p}"], k=random.randint(2, 5))
    for line in [*faults, *(FOR_VOTES if code is VOTES else ())]:
        tick, (p, q) = random.randint(12, 35), random.sample(range(1, 7), 2)
        lines.append((tick, line.format(p=p, q=q, u=tick + random.randint(4, 35), kind=kind)))
        lines.append((tick + random.randint(2, 15), f"RESTART {p}"))

    def parse(text):
        return parse_with_node(text, "", "", code) if code else parse_scenario(text, "test")

    for tick, line in sorted(lines):
        with suppress(ScenarioError):
            parse(f"{text}AT {tick} {line}\n")
            text += f"AT {tick} {line}\n"
    return SimulatedRun(RunInputs.of(parse(text)), spies=False)


def trusts(run, line, observer, member, tick):
    """Whether the observer has fresh news of the member after `tick`, in the run without `line`."""
    actions = [action for action in run.scenario.timeline if str(action) == line]
    with closing(Cluster(run.scenario, seed=run.inputs.seed)) as cluster:
        cluster.cancel_actions(actions)
        while cluster.tick <= tick:
            cluster.step()
        if max(observer, member) > cluster.size:
            return False
        seen = int(cluster.group.last_seen[observer - 1, member - 1])
    return seen >= 0 and tick - seen <= run.scenario.t_fail


def outcomes(run):
    """Yield explanations, each with a test of whether its outcome is gone without a line."""
    rerun = run.inputs.rerun()
    for number, own in run.ended.items():
        explanation = WhyOperation(number).answer(rerun)
        is_wrong = "wrong answer" in explanation.question

        def is_gone(line, number=number, own=own, is_wrong=is_wrong):
            other = run.other((line,))
            if len(other.started) != len(run.started):
                return False  # its coordinator is down, so there is nothing to compare
            end = run.end_in(other, number)
            outcome = end and end.outcome
            if is_wrong:
                return outcome not in ("success", "failure") or not other.violation("consistency")
            return outcome == "success" or (outcome == "failure" != own.outcome)

        if is_wrong or own.outcome != "success":
            yield explanation, is_gone
    for name in dict.fromkeys(
        verdict.name for verdict in run.verdicts if verdict.standing == "violated"
    ):
        explanation = WhyProperty(name).answer(rerun)

        def is_kept(line, name=name):
            other = run.other((line,))
            last = [verdict.standing for verdict in other.verdicts if verdict.name == name][-1:]
            # No recovery is due while a fault lasts, but its end is not to blame for a missed one.
            is_exempt = line.split()[2] in ("HEAL", "RESUME") and last == ["open"]
            return not (other.violation(name) or is_exempt)

        yield explanation, is_kept
    for verb, kind in (("suspect", e.MembersSuspected), ("remove", e.MembersRemoved)):
        for event in run.of(kind)[-1:]:
            about = int(event.observers[0]), int(event.members[0]), event.tick
            if not run.may_be_down(*about[1:]):  # else a line can only shift the tick
                explanation = WhyDetection(verb, *about[:2], event.tick + 1).answer(rerun)
                yield explanation, lambda line, about=about: trusts(run, line, *about)


def needed_lines(seed):
    """Yield each fault that an outcome of a random run needs, and the outcome's explanation."""
    run = random_run(seed)
    # Without a start there may be no peer to ask, but that does not make it a fault.
    faults = [a for a in run.scenario.timeline if isinstance(a, Fault) and a.does != "starts"]
    for explanation, is_gone in outcomes(run):
        yield from (
            (str(a), explanation) for a in faults if a.tick <= explanation.tick and is_gone(str(a))
        )


@pytest.mark.slow
@pytest.mark.release
def test_each_fault_that_an_outcome_needs_is_named():
    needed = [(seed, *pair) for seed in range(1020, 1030) for pair in needed_lines(seed)]
    assert len(needed) > 16
    assert not [(seed, line, t.question) for seed, line, t in needed if line not in named(t)]
