"""Check an operation's last steps: the coordinator counts the replies and logs one result."""

from functools import partial

from ringscope.grader.causes import defects
from ringscope.grader.causes.links.journey import Journey
from ringscope.grader.causes.links.replicas import wrong_result
from ringscope.grader.causes.lost_check import LossCause
from ringscope.grader.logs.course_log import ANSWER_DUE
from ringscope.grader.logs.records import quote_line

#: The course's test waits this many ticks for an operation without a quorum to fail.
_PATIENCE = 50


def is_settled(way: Journey) -> bool:
    """Return whether the operation's coordinator logs the correct result, once and in time."""
    return _fault(way) is None


def counted(way: Journey) -> LossCause | None:
    """Return the cause if the coordinator's result is missing, wrong, repeated or late."""
    if (fault := _fault(way)) is None:
        return None
    live, (defect, logs, line) = way.live, fault
    replies = [one for one in way.replies if one.target == way.coordinator]
    got = f"{len(replies)} replies" if len(replies) != 1 else "1 reply"
    if replies:
        found = "a success" if way.should_succeed else "a fail"
        got += f" at tick {replies[0].tick + 1}, {'each ' * (len(replies) > 1)}after {found}"
    if len(way.asked) > len(way.requests):
        got += ", besides its own result"
    finding = (
        f"Peer {way.coordinator} sends {way.name} at tick {way.tick}, and gets {got}. It {logs}."
    )
    if rival := _same_number(way):
        finding += f" Its transID, {way.own_id}, is also that of {rival.name}."
        place = live.sender(way.requests[0])
        return LossCause(
            defects.SHARED_NUMBER, finding, peers=[way.coordinator], place=place, tick=way.tick
        )
    cause = partial(LossCause, defect, finding, _reasons(way, defect), peers=[way.coordinator])
    function = live.handler("serve", replies[0]) if replies else live.function("serve")
    shown = [way.results[line]] if line is not None else []
    place = "".join(map(live.decider if defect.link == "counted" else live.logger, shown))
    if defect == defects.QUORUM_IGNORED and not _is_early(way):
        # The code that logs success for other operations is where replies are counted.
        results = (one for other in live.log.requests.all for one in other.successes)
        success = min(results, key=lambda one: one.kind != way.kind, default=None)
        place = live.decider(success) if success else place
    return cause(evidence=shown, place=place or function.place, tick=way.tick + 2)


def _is_early(way: Journey) -> bool:
    return any(one.tick <= way.tick + 2 for one in way.results)


def _has_quorum(way: Journey) -> bool:
    serving = len(way.reached) + len(way.asked) - len(way.requests)
    return serving >= way.live.log.conditions.quorum(way.request.operation.kind)


def _fault(way: Journey) -> tuple[defects.Defect, str, int | None] | None:
    """Return what is wrong with the coordinator's results, or None if they are correct.

    The tuple has the defect, a phrase that says what the coordinator logs, and the index of the
    wrong result. The index is None if there is no result.
    """
    has_quorum, results = _has_quorum(way), way.results
    is_ok = has_quorum and way.should_succeed
    if not results:
        defect = defects.REFUSALS_IGNORED if has_quorum else defects.NO_FAIL
        return (
            defects.QUORUM_IGNORED if is_ok else defect,
            # A much later line could belong to another operation.
            f"logs no result up to tick {min(way.live.end, way.tick + _PATIENCE)}",
            None,
        )
    first = results[0]
    logs = f"logs {quote_line(first.line)}"
    if first.ok != is_ok:
        defect = defects.QUORUM_IGNORED if is_ok else defects.NO_QUORUM
        return defect, f"{logs}, where a {'success' if is_ok else 'fail'} is due", 0
    if wrong := wrong_result(way, first):
        return wrong[0], f"{logs}, {wrong[1]}", 0
    if len(results) > 1 and results[1].transaction == first.transaction:
        again = f"and again at tick {results[1].tick}: {quote_line(results[1].line)}"
        return defects.REPEATED_RESULTS, f"logs a result at tick {first.tick}, {again}", 1
    if first.tick - way.tick >= (ANSWER_DUE + 1 if is_ok else _PATIENCE):
        return defects.LATE_RESULTS, f"logs the result only at tick {first.tick}", 0
    return None


def _same_number(way: Journey) -> Journey | None:
    """Return another operation with the same coordinator, tick and transaction number, if any."""
    together = (
        one
        for one in way.live.log.requests.all
        if one is not way.request and (one.coordinator, one.tick) == (way.coordinator, way.tick)
    )
    others = filter(None, (Journey.of(way.live, one) for one in together))
    return next((one for one in others if way.own_id == one.own_id is not None), None)


def _reasons(way: Journey, defect: defects.Defect) -> list[str]:
    if defect == defects.QUORUM_IGNORED:
        if len(way.reached) < len(way.requests) and not _is_early(way):
            return ["it waits for all replicas, and not for two", "a reply is not counted"]
        return [
            "a reply is not recognised, or not matched with its operation",
            "the counter is not kept, or is compared wrongly",
            "it gives up before the replies can arrive",
        ][: 2 + _is_early(way)]
    if defect == defects.NO_QUORUM:
        if not way.should_succeed:  # No replica has succeeded, so no threshold is too low.
            return [
                "a refusal counts as a success",
                "the result is logged as a success in any case",
            ]
        too_few = "fewer than two successes are taken for a quorum"
        return [too_few] if _is_early(way) else [too_few, "the timeout logs success"]
    if defect == defects.NO_FAIL:
        return [
            "there is no timeout",
            "it is only checked when a message arrives, or never fires",
            f"it is longer than the {_PATIENCE - 1} ticks that the test waits",
        ]
    return []
