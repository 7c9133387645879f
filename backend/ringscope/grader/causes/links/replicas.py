"""Check an operation's steps at its replicas: handling, storing, logging and replying."""

from functools import partial

from ringscope.grader.causes import defects
from ringscope.grader.causes.links.journey import Journey
from ringscope.grader.causes.links.messages import refusal_in
from ringscope.grader.causes.links.repair import repaired
from ringscope.grader.causes.live_run import Sent
from ringscope.grader.causes.lost_check import LossCause
from ringscope.grader.logs.records import ResultRecord, quote_line
from ringscope.phrasing import peer_set


def taken(way: Journey) -> LossCause | None:
    """Return the cause if a replica leaves the request in its queue but handles other messages."""
    live = way.live
    for request in (one for one in way.reached if one.turn is None):
        if any(one.turn for one in live.of_store if one.target == request.target):
            finding = f"{_gets(way, request)}, and leaves it in its queue for a later tick."
            return _at(request, defects.LATE_REPLIES, finding, place=live.function("serve").place)
    return None


def stored(way: Journey) -> LossCause | None:
    """Return the cause if a replica ignores the request, lacks the key or stores a wrong value."""
    live = way.live
    for request in way.reached:
        peer, lines = request.target, way.lines_of(request.target)
        is_kept = way.value_at(peer, way.tick + 1) is not None
        if not (lines or way.replies or (is_kept and way.kind == "create")):
            if not live.has_introducer:
                return None  # A Python node's log has no line for a replica that has not answered.
            finding = f"{_gets(way, request)}, and neither logs nor sends anything."
            place = live.handler("serve", request).place
            return _at(request, defects.not_handled(way.kind), finding, place=place)
        if spoilt := _spoilt(way, request):
            return spoilt
        if any(one.ok for one in lines) or not way.should_succeed:
            continue
        if way.kind == "create" and not (is_kept or live.has_introducer):
            finding = f"{_gets(way, request)}, and does not have the key afterwards."
            return _at(
                request, defects.NOT_KEPT, finding, place=live.handler("keep", request).place
            )
        if way.kind != "create" and way.value_at(peer, way.tick) is None and (lines or live.copies):
            return _lacking(way, request)
    return None


def _spoilt(way: Journey, request: Sent) -> LossCause | None:
    """Return the cause if the request's target stores a different value than was created."""
    peer, value = request.target, way.creation and way.creation.operation.value
    held = way.value_at(peer, way.tick)
    # An update may rightly have replaced the value. An empty value is always wrong, because the
    # course's hash table treats it as a missing key.
    if not value or held is None or value in held or (way.kind != "read" and held):
        return None
    copies = (one for one in way.live.copies if (one.peer, one.key) == (peer, way.key))
    tick = max(one.tick for one in copies if one.tick <= way.tick)
    finding = (
        f"{_gets(way, request)}. At tick {tick} it has stored {held!r} for that key, whose value "
        f"is {value!r}."
    )
    is_repair = tick > (way.live.log.group.first_failure or way.tick)
    defect, task = (defects.COPY_SPOILT, "stabilise") if is_repair else (defects.WRONG_COPY, "keep")
    got = (one for one in way.live.of_store if (one.target, one.arrival) == (peer, tick))
    if given := next((one for one in got if way.key.encode() in one.payload), None):
        has_value, sender = value.encode() in given.payload, way.live.sender(given)
        having = "with" if has_value else "without"
        finding += f" In that tick it gets {given.name} {having} that value ({sender})."
        task = "serve" if given.kind == "READ" else "keep" if has_value else task
    return LossCause(defect, finding, peers=[peer], place=way.live.function(task).place, tick=tick)


def _lacking(way: Journey, request: Sent) -> LossCause | None:
    live, peer, creation = way.live, request.target, way.creation
    lacks = f"{_gets(way, request)}, and its {live.names.store} does not have that key."
    if not live.copies:  # The student may keep the keys outside the hash table.
        lacks = f"{_gets(way, request)}, and logs a fail."
    given = next(
        (one for one in (creation.requests if creation else ()) if one.target == peer), None
    )
    has_had = any((one.peer, one.key) == (peer, way.key) for one in live.copies)
    if given and not has_had:
        finding = f"{lacks} It has got the create at tick {given.tick + 1}"
        finding += ", and never stored it." if live.copies else "."
        if not live.copies:
            finding += f" No {live.names.store} ever has a key."
        known = {one.key for one in live.operations}
        instead = (one for one in live.copies if (one.peer, one.tick) == (peer, given.arrival))
        if strange := next((one for one in instead if one.key not in known), None):
            finding += f" In that tick it stores the key {strange.key!r}."
        return _at(given, defects.NOT_KEPT, finding, place=live.handler("keep", given).place)
    return repaired(way, peer, lacks)


def logged(way: Journey) -> LossCause | None:
    """Return the cause if a C++ replica does not log exactly one correct line for the request."""
    live = way.live
    for request in way.reached if live.has_introducer else ():
        lines, gets = way.lines_of(request.target), _gets(way, request)
        if not lines:
            should = f"log{way.kind.title()}{'Success' if way.should_succeed else 'Fail'}"
            defect = defects.not_logged(way.kind) if way.should_succeed else defects.NO_REFUSAL
            reasons = (
                [] if live.lines_with(rf"[.>]\s*{should}\b") else [f"{should} is called nowhere"]
            )
            finding = f"{gets}, and logs nothing, where {should} is due."
            return _at(request, defect, finding, reasons, place=live.function("serve").place)
        line = lines[0]
        if wrong := wrong_result(way, line):
            defect, instead = wrong
        elif line.ok != way.should_succeed:
            held = way.value_at(request.target, way.tick + (way.kind == "create"))
            defect = defects.FALSE_SUCCESS if line.ok else defects.FALSE_FAIL
            instead = f"although it has the value {held!r}" if held else "and does not have the key"
            if held is None and not line.ok:
                defect = defects.NOT_KEPT
            elif line.ok and (made := way.value_at(request.target, way.tick + 1)):
                defect, instead = defects.WRONG_COPY, f"and stores {made!r} for that unknown key"
        elif len(lines) > 1:
            line, defect, instead = lines[1], defects.REPEATED_REPLIES, "as its second line for it"
            if (turn := live.turn_of(line)) and (copy := turn.handled) and not copy.transaction:
                defect = defects.COPIES_LOGGED
                instead += f", upon {copy.name} that no client has asked for ({live.sender(copy)})"
            elif line.transaction != lines[0].transaction:
                continue  # The line may belong to an earlier operation.
        else:
            continue
        finding = f"{gets}, and logs {quote_line(line.line)}, {instead}."
        return LossCause(defect, finding, (), [line], [request.target], place=live.logger(line))
    return None


def wrong_result(way: Journey, line: ResultRecord) -> tuple[defects.Defect, str] | None:
    """Check that the logged `line` has the operation's kind, key and value.

    Returns None if it does. Otherwise returns the defect and a phrase that says what was expected.
    """
    value = way.operation.value
    if line.kind != way.kind:
        return defects.WRONG_KIND, f"and not the {way.kind}"
    if line.key != way.key:
        return defects.WRONG_KEY, f"and not the key {way.key}"
    if line.ok and way.kind in ("read", "update") and value and value not in (line.value or ""):
        return defects.WRONG_VALUE, f"and not the value {value!r}"
    return None


def answered(way: Journey) -> LossCause | None:
    """Return the cause if a replica's reply is missing, wrong, or not sent to the coordinator."""
    live = way.live
    for request in (one for one in way.reached if one.target != way.coordinator):
        own = [one for one in way.replies if one.source == request.target]
        gets = _gets(way, request)
        if not own:
            ticks = range(way.tick + 1, way.tick + 2)
            later = (one for one in live.of_store if one.tick in ticks and not one.transaction)
            if any(one.source == request.target for one in later):
                continue  # The replica may answer only after emptying its inbox.
            place = live.handler("serve", request).place
            return (request.turn and refusal_in(live, request.turn)) or _at(
                request, defects.NO_REPLIES, f"{gets}, and sends no reply.", place=place
            )
        reply = next((one for one in own if one.target == way.coordinator), None)
        cause = partial(_at, request, place=live.sender(reply or own[0]))
        if reply is None:
            finding = (
                f"{gets} from peer {way.coordinator}, and sends {own[0].name} to "
                f"{peer_set(one.target for one in own)}."
            )
            return cause(defects.REPLIES_ASTRAY, finding)
        if wrong := _wrong_reply(way, request, reply):
            return cause(defects.WRONG_REPLY, f"{gets}, and answers with {reply.name} {wrong}.")
    return None


def _wrong_reply(way: Journey, request: Sent, reply: Sent) -> str:
    """Describe what is wrong with `reply`, or return "" if it is correct or cannot be parsed."""
    asked, told, value = (
        way.live.fields_of(request),
        way.live.fields_of(reply),
        way.operation.value or "",
    )
    if not (asked and told):
        return ""
    if told["transID"] != asked["transID"]:
        return f"and transID {told['transID']}, where the request had {asked['transID']}"
    if told.get("success") == f"{not way.should_succeed:d}":
        found = "succeeded" if way.should_succeed else "failed"
        return f"and success={told['success']}, although it has {found}"
    if way.kind == "read" and way.should_succeed and value not in told.get("value", value):
        return f"and the value {told['value']!r}, and not {value!r}"
    return ""


def _gets(way: Journey, request: Sent) -> str:
    return f"At tick {request.tick + 1} peer {request.target} gets {way.name}"


def _at(
    request: Sent,
    defect: defects.Defect,
    finding: str,
    reasons: list[str] | None = None,
    *,
    place: str,
) -> LossCause:
    peers, tick = [request.target], request.tick + 1
    return LossCause(defect, finding, reasons or (), peers=peers, place=place, tick=tick)
