"""Facts about ordinary programs: what they print, and what their simulated OS notices."""

from collections.abc import Sequence

from ringscope.analysis.why.facts.fact import Fact
from ringscope.support.phrasing import join_words, peer_list


class PeerPrinted(Fact, frozen=True):
    """A peer printed these `lines` in this tick. `more` counts further lines that are not shown."""

    lines: Sequence[str]
    more: int = 0

    @property
    def text(self) -> str:
        quoted = [f"“{line}”" for line in self.lines]
        if self.more > 0:
            quoted.append(f"{self.more} more")
        return f"{self.who} printed {join_words(quoted)}."


class SystemObserved(Fact, frozen=True):
    """The simulated operating system noticed something about a program, such as a cut datagram.

    `sentence` describes the observation, and `tick` is when it was first made.
    """

    sentence: str

    @property
    def text(self) -> str:
        return (
            f"The simulated operating system of {peer_list(self.peers)} reported this in tick "
            f"{self.tick}: {self.sentence}"
        )
