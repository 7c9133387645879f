"""A run outside the assumptions of its node says so, and blames the node for nothing after that."""

from ringscope.history.breaches import BreachTracker
from ringscope.history.properties.property import Verdict
from ringscope.phrasing import join_words
from ringscope.scenario import Scenario

#: The name under which such a run has a verdict of its own.
NAME = "assumptions"
RULE = "The run stays within what the node assumes."


class AssumptionWatcher(BreachTracker):
    """Follows a run of `scenario`, and words the verdicts once it is outside."""

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario.assumptions, scenario.peers)
        self._name, self._allowed = scenario.capabilities.name, scenario.allow
        self._told = 0  # the number of breaches in the last verdict

    def new_verdict(self) -> Verdict | None:
        """Return the verdict on the run itself, if it has left a further assumption."""
        if self._told == len(self.breaches):
            return None
        self._told = len(self.breaches)
        breaches = self.breaches.values()
        assumed = join_words([self.assumed.describe(one.name) for one in breaches])
        moments = dict.fromkeys(f"at tick {one.tick} {one.cause}" for one in breaches)
        names = ",".join(filter(None, [self._allowed, *self.breaches]))
        text = f"This run is outside what {self._name} assumes: that {assumed}. "
        text += f"But {join_words(moments)}. To judge it all the same, write ALLOW: {names}."
        return Verdict("open", text, kind="outside")

    def respecting(self, verdict: Verdict, last: Verdict | None) -> Verdict:
        """Return the `verdict` of a property, but left open if it is a violation after a breach.

        last: the verdict before it; what was violated within the assumptions stays so.
        """
        is_new = verdict.standing == "violated" and not (last and last.standing == "violated")
        if not (is_new and self.breaches) or verdict.kind == "workload-error":
            return verdict
        first = next(iter(self.breaches.values()))
        text = f"{verdict.text} But the run has been outside what {self._name} assumes since tick "
        return verdict._replace(standing="open", text=f"{text}{first.tick}.", kind="outside")
