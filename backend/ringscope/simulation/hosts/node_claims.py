"""Checks after each tick what the author of a node claims, and reports changes as events."""

from collections.abc import Collection, Mapping, Sequence
from inspect import isgenerator

import numpy as np

from ringscope.events import EventuallyChanged, InvariantViolated
from ringscope.nodes.claims import Claim
from ringscope.nodes.crash_copy import copy_at_crash
from ringscope.nodes.loading.code import NodeCode
from ringscope.nodes.node import Node
from ringscope.nodes.runner import NodeRunner
from ringscope.nodes.values import describe, describe_error, shorten

_TRUTH_VALUES = bool, np.bool_


class ClaimChecker:
    """The claims of one run; it is true while any is left to check.

    crashed: the nodes as they were at each crash so far, if a claim asks for them.
    has_exempted_pause: an invariant was true only without a paused peer.
    """

    def __init__(self, code: NodeCode) -> None:
        self._code = code
        self._invariants = list(code.invariants)  # those that have held so far
        #: Of each eventuality, whether it was true after the last tick; None: not asked yet.
        self._eventualities: dict[Claim, bool | None] = dict.fromkeys(code.eventualities)
        claims = code.invariants + code.eventualities
        self._with_extras = {one for one in claims if one.extras((), ())}
        self._see_crashes = any(one.sees_crashes for one in claims)
        self.crashed: list[Node] = []
        self.has_exempted_pause = False

    def __bool__(self) -> bool:
        return bool(self._invariants or self._eventualities)

    def forget(self) -> None:
        """Check nothing from now on."""
        self._invariants, self._eventualities = [], {}

    def on_crash(self, node: Node) -> None:
        """Keep a node that has got through its `start`, and crashes now."""
        if self._see_crashes:
            self.crashed.append(copy_at_crash(node))

    def check(
        self, now: int, running: Sequence[NodeRunner], paused: Collection[int]
    ) -> list[InvariantViolated | EventuallyChanged]:
        """Return what is new after tick `now`; paused: the peers that got no turn in it."""
        news: list[InvariantViolated | EventuallyChanged] = []
        nodes = [one.node for one in running]
        for claim in self._invariants:
            if not (nodes or claim.sees_crashes):
                continue
            error = self._refute(claim, nodes, paused, True)
            if error is None:
                continue
            if self._is_due_to_pause(now, claim, running, paused):
                self.has_exempted_pause = True
            else:
                self._invariants = [one for one in self._invariants if one is not claim]
                news.append(InvariantViolated(now, claim.text, error))
        for number, (claim, was_true) in enumerate(self._eventualities.items() if nodes else ()):
            error = self._refute(claim, nodes, paused, False)
            if (error is None) != was_true:
                self._eventualities[claim] = error is None
                news.append(EventuallyChanged(now, number, error is None, error or ""))
        for one in running:
            one.forget_reads()
        return news

    def _is_due_to_pause(
        self, now: int, claim: Claim, running: Sequence[NodeRunner], paused: Collection[int]
    ) -> bool:
        """Return whether an invariant is true without the paused peers that have missed a timer.

        Such a peer still says that it holds a lease, but gives it up before it acts again.
        """
        if not paused or claim.sees_pauses:
            return False
        awake = [one.node for one in without_overdue(now, running, paused)]
        return not awake or self._refute(claim, awake, paused, is_invariant=True) is None

    def _refute(
        self,
        claim: Claim,
        nodes: list[Node],
        paused: Collection[int],
        is_invariant: bool,
    ) -> str | None:
        has_extras = self._with_extras and claim in self._with_extras
        extras = claim.extras(paused, self.crashed) if has_extras else None
        return refute(self._code, claim, nodes.copy(), extras, is_invariant)


class WatchedClaims(ClaimChecker):
    """Also notices the first claim that changes a node, which is too slow for real runs.

    culprit: that claim and the peer, or None.
    """

    culprit: tuple[Claim, int] | None = None

    def check(
        self, now: int, running: Sequence[NodeRunner], paused: Collection[int]
    ) -> list[InvariantViolated | EventuallyChanged]:
        """See `ClaimChecker.check`."""
        self._before = {} if self.culprit else {one: one.fingerprint() for one in running}
        return super().check(now, running, paused)

    def _refute(
        self, claim: Claim, nodes: list[Node], paused: Collection[int], is_invariant: bool
    ) -> str | None:
        error = super()._refute(claim, nodes, paused, is_invariant)
        for runner, before in self._before.items():
            if not self.culprit and runner.fingerprint() != before:
                self.culprit = claim, runner.node.id
        return error


def without_overdue(
    now: int, running: Sequence[NodeRunner], paused: Collection[int]
) -> list[NodeRunner]:
    """Return the runners without those that are paused and have missed a timer."""
    return [one for one in running if one.node.id not in paused or not one.is_overdue(now)]


def refute(
    code: NodeCode,
    claim: Claim,
    nodes: list[Node],
    extras: Mapping[str, object] | None,
    is_invariant: bool,
) -> str | None:
    """Return None if the claim is true, else its exception or an empty text.

    extras: see `Claim.extras`.  A claim that only asserts returns nothing.
    A result that is no truth value counts as an exception.
    """
    try:
        function = claim.function
        result = function(nodes, **extras) if extras else function(nodes)
        if result is None:  # but an eventuality with `if elected: return True` is false here
            return None if is_invariant or claim.only_asserts else ""
        if isinstance(result, _TRUTH_VALUES):
            return None if result else ""
        if isinstance(result, Node) and not is_invariant:  # an invariant's may be the culprit
            return None
        if not (result or is_invariant):  # as of `leaders and ...`, while there is none
            return ""
        # "two leaders" is true to Python, and a list may be one of leaders or one of mistakes.
        raise TypeError(f"it returned {_name(result)}; return True or False")
    except (Exception, SystemExit) as error:
        file, line = code.locate(error, claim.function)
        return f"{file}:{line}: {describe_error(error)}"


def _name(result: object) -> str:
    if isinstance(result, Node):
        return f"the node of peer {result.id}"
    return "a generator" if isgenerator(result) else shorten(describe(result))
