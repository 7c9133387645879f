"""Stories that people click together on 2 to 7 peers, and how much the store answers in them.

A story has up to six clicks on the dashboard's buttons, with clients in between.  Then the network
heals, peers start until a quorum runs, and much later each of them is asked.  Whether they have to
answer is worked out from the clicks alone, by the manual.

`cd tests && python -m models.clicks 1000` compares all rules since 8.
"""

import argparse
import random
from collections import Counter
from collections.abc import Iterable, Sequence
from types import SimpleNamespace

from ringscope.events import OperationEnded
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.rules import RULES

QUORUM = 2
KEYS = ("coffee", "tea")
ISOLATIONS = ("PAUSE {}", "CUT BETWEEN {} AND OTHERS", "PARTITION {}")
#: Ticks between two clicks: hasty ones, around suspicion and removal, and after a good look.
GAPS = (1, 3, 8, 15, 24, 40, 40, 70, 70)
#: Quiet ticks in which a peer is sure to be admitted by a sponsor, and to be handed its keys.
ADMITS, SETTLES = 24, 70
#: Ticks from the last click to the last reads.
FAULT_FREE_TICKS = 150


class Story:
    """The clicks of a seed.

    running, down, away: the peers that run, that have crashed, and that are paused or cut off.
    keepers: the running peers that are sure to know the group; none after an outage.
    wiped: the peers that may have lost copies with their disks, and not been handed them since.
    is_thinned: a peer has left or been forgotten, and its keys may not have new replicas yet.
    """

    def __init__(self, seed: int) -> None:
        self._dice = dice = random.Random(f"clicks {seed}")
        self.size = self._highest = dice.randint(2, 7)
        self.running = set(range(1, self.size + 1))
        self.keepers = set(self.running)
        self.down, self.away, self.wiped = set(), set(), set()
        self.is_thinned = False
        self.tick, self.lines = 30, [f"AT 30 CREATE {key} first" for key in KEYS]
        self._wait(10)
        for _ in range(dice.randint(1, 6)):
            dice.choice(self._possible_clicks())()
            self._wait(dice.choice(GAPS))
        self._heal()
        while not self.has_quorum:
            dice.choice([self._join, *([self._restart, self._wipe] * bool(self.down))])()
            self._wait(dice.choice(GAPS))
        self._wait(FAULT_FREE_TICKS)
        for peer in sorted(self.running):
            self._do(f"READ {KEYS[peer % 2]} VIA {peer}")

    def scenario(self, rules: int) -> Scenario:
        head = [f"MAX_NNB: {self.size}", f"TICKS: {self.tick + 12}", f"RULES: {rules}"]
        return parse_scenario("\n".join(head + self.lines), "clicks")

    @property
    def has_quorum(self) -> bool:
        return len(self.running) >= min(QUORUM, len(self.running | self.down)) > 0

    @property
    def may_wait(self) -> bool:
        """The manual's exception: after an outage, the missing may have served by themselves."""
        are_enough = len(self.down | self.wiped) >= QUORUM or self.is_thinned
        return not self.keepers and bool(self.down) and are_enough

    def _wait(self, ticks: int) -> None:
        """Let time pass, in which a client asks now and then."""
        for tick in range(self.tick + self._dice.randint(1, 20), self.tick + ticks - 10, 20):
            if peers := sorted(self.running - self.away):
                key, peer = self._dice.choice(KEYS), self._dice.choice(peers)
                verb = self._dice.choice([f"READ {key}", f"UPDATE {key} v{tick}"])
                self.lines.append(f"AT {tick} {verb} VIA {peer}")
        self.tick += ticks
        if self.keepers <= self.away and len(self.running - self.away) >= QUORUM:
            self.keepers = set()  # the others may go on without them, in a later term
        if self.away:
            return
        if ticks >= ADMITS and self.keepers:
            self.keepers = set(self.running)
        if ticks >= SETTLES and self.has_quorum and not self.may_wait:
            self.keepers, self.is_thinned = set(self.running), False
            self.wiped -= self.running

    def _possible_clicks(self) -> list:
        clicks = [self._join]
        if self.running - self.away:
            clicks += [self._crash] * 4 + [self._crash_many] * 3 + [self._isolate]
        if len(self.running - self.away) > 1:
            clicks += [self._leave]
        if self.down:
            clicks += [self._restart] * 4 + [self._wipe] * 3 + [self._join, self._forget]
        return clicks + [self._heal] * 3 * bool(self.away)

    def _do(self, line: str, peers: Iterable[int] = (0,)) -> None:
        self.lines += [f"AT {self.tick} {line.format(peer)}" for peer in sorted(peers)]

    def _some(self, peers: set[int], count: int = 1) -> set[int]:
        return set(self._dice.sample(sorted(peers), max(1, min(count, len(peers)))))

    def _stop(self, line: str, peers: set[int]) -> set[int]:
        self._do(line, peers)
        self.running -= peers
        self.keepers -= peers
        return peers

    def _start(self, line: str, peers: set[int]) -> set[int]:
        self._do(line, peers)
        self.running |= peers
        self.down -= peers
        return peers

    def _crash(self, count: int = 1) -> None:
        self.down |= self._stop("FAIL {}", self._some(self.running - self.away, count))

    def _crash_many(self) -> None:
        self._crash(len(self.running) - self._dice.choice([0, 1, 1, 1, 2]))

    def _leave(self) -> None:
        self._stop("LEAVE {}", self._some(self.running - self.away))
        self.is_thinned = True

    def _restart(self) -> None:
        self._start("RESTART {} KEEP", self._some(self.down, self._dice.choice([1, 1, 2, 7])))

    def _wipe(self) -> None:
        self.wiped |= self._start("RESTART {}", self._some(self.down))

    def _join(self) -> None:
        self.is_thinned |= len(self.running | self.down) < QUORUM
        self._highest += 1
        self._start("JOIN {}", {self._highest})

    def _forget(self) -> None:
        peers = self._some(self.down)
        self._do("FORGET {}", peers)
        self.down -= peers
        self.wiped -= peers
        self.is_thinned = True

    def _isolate(self) -> None:
        peers = self._some(self.running - self.away)
        self._do(self._dice.choice(ISOLATIONS), peers)
        self.away |= peers

    def _heal(self) -> None:
        if self.away:
            self._do("HEAL")
            self.away = set()


def simulate(story: Story, rules: int) -> Counter[str]:
    """Count the operations and answers of `story`, and how it ends."""
    ends: list[OperationEnded] = []
    observer = SimpleNamespace(handlers={OperationEnded: ends.append})
    RunInputs.of(story.scenario(rules)).run([observer])
    answered = [end.outcome in ("success", "failure") for end in ends]
    last = [end.outcome for end in ends if end.tick > story.tick]
    assert len(last) == len(story.running)
    silence = "exception" if story.may_wait else "silent"
    ending = silence if "timeout" in last else "answered"
    return Counter({ending: 1}, operations=len(ends), answers=sum(answered))


def measure(seeds: Iterable[int], rules: int) -> tuple[Counter[str], list[int]]:
    """Sum `simulate` over the stories of `seeds`, and return also the seeds that end in silence."""
    simulated = {seed: simulate(Story(seed), rules) for seed in seeds}
    return sum(simulated.values(), Counter()), [
        seed for seed in simulated if simulated[seed]["silent"]
    ]


def main(words: Sequence[str] | None = None) -> int:
    """Print the sums by rules; return 1 if the last of them end a story in silence."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("stories", type=int)
    parser.add_argument("--first", type=int, default=0, help="the seed of the first story")
    parser.add_argument(
        "--rules", type=int, nargs="+", default=[rules for rules in RULES if rules >= 8]
    )
    parser.add_argument("--show", action="store_true", help="print the story of this seed")
    given = parser.parse_args(words)
    if given.show:
        print(Story(given.stories).scenario(given.rules[-1]).text)
        return 0
    for rules in given.rules:
        sums, silent = measure(range(given.first, given.first + given.stories), rules)
        endings = (f"{sums[ending]} {ending}" for ending in ("answered", "exception", "silent"))
        share = f"{sums['answers'] / sums['operations']:.1%} of {sums['operations']} operations"
        print(f"rules {rules}: {share} answered; stories: {', '.join(endings)}", *silent[:20])
    return int(bool(silent))


if __name__ == "__main__":
    raise SystemExit(main())
