"""Report when a run breaks the assumptions that a user's node declares about faults.

The node is not blamed for a violation that begins after that.
"""

from ringscope.checking.history.breaches import BreachTracker
from ringscope.checking.properties.property import Verdict
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import join_words

#: The name of the extra verdict that a run gets if it breaks an assumption.
NAME = "assumptions"
RULE = "The run does not break the node's assumptions."


class AssumptionWatcher(BreachTracker):
    """Detects when a run breaks an assumption of a user's node, such as "no message is lost".

    From then on, new violations of properties are not blamed on the node.
    """

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario.assumptions, scenario.peers)
        self._name = scenario.capabilities.name
        self._allowed = scenario.allow
        self._reported = 0  # The number of breaches that the last verdict reported.

    def new_verdict(self) -> Verdict | None:
        """Return a verdict that lists all of the node's assumptions that the run has broken.

        Returns None if no further assumption was broken since the last call.
        """
        if self._reported == len(self.breaches):
            return None
        self._reported = len(self.breaches)
        breaches = self.breaches.values()
        assumed = join_words([self.assumed.describe(breach.name) for breach in breaches])
        moments = dict.fromkeys(f"at tick {breach.tick}, {breach.cause}" for breach in breaches)
        names = ",".join(filter(None, [self._allowed, *self.breaches]))
        text = f"This run breaks the assumptions of {self._name}. The node assumes that {assumed}. "
        text += (
            f"But {join_words(moments)}. To check the run anyway, write ALLOW: {names} in the "
            "scenario."
        )
        return Verdict("open", text, kind="outside")

    def exempt_after_breach(self, verdict: Verdict, last: Verdict | None) -> Verdict:
        """Turn a new violation into an undecided verdict if the run broke the node's assumptions.

        `last` is the property's previous verdict, which shows whether the violation is new. Other
        verdicts are returned unchanged, and so is an error in the code that checks the answers.
        """
        is_new = verdict.standing == "violated" and not (last and last.standing == "violated")
        if not (is_new and self.breaches) or verdict.kind == "workload-error":
            return verdict
        first = next(iter(self.breaches.values()))
        text = f"{verdict.text} But the run broke the assumptions of {self._name} at tick "
        return verdict._replace(standing="open", text=f"{text}{first.tick}.", kind="outside")
