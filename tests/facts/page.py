"""Read the banner, *Events* and the total from a real page, and check them against the raw events.

The result and the answers for faults are the server's words, which have checks of their own. Here
they only have to be what REST says. Every other sentence needs a pattern in `BANNER` or `EVENTS`.
"""

import re
from typing import NamedTuple

from playwright.sync_api import expect
from tests.browser.workbench import status, visit
from tests.facts.audit import has_had_misplaced_key
from tests.facts.sentences import (
    PEERS,
    SENTENCES,
    FalseStatementError,
    N,
    Patterns,
    parse_peers,
    split_sentences,
)

from ringscope import events as e
from ringscope.analysis.why.action_phrases import deed_of
from ringscope.peers.ring import Ring

BANNER = Patterns("sentence of the banner")
EVENTS = Patterns("line of Events")

#: "peers 2 and 3", or only their number, as in "7 peers".
GROUP = rf"(?P<group>{PEERS}(?: and \d+ more)?|{N} peers|no peer)"
OPERATION = r"(?P<kind>create|read|update|delete) of (?:key )?(?P<key>\S+)"
#: The ticks in which the course's tests start, without a delay.
TEST_TICKS = (0, 100, 150, 175, 225, 275, 285)

#: One call reads all texts, because each step of Playwright waits for several frames.
READ_PAGE = """async () => {
    const all = (selector) => [...document.querySelectorAll(selector)];
    const texts = (selector) => all(selector).map((element) => element.textContent);
    const press = async (selector, name) => {
        all(selector).find((button) => (button.ariaLabel ?? button.textContent) === name)?.click();
        await new Promise(requestAnimationFrame);
    };
    await press(".status button", "Details");
    const banner = [texts("[data-sentence]").join(" "), ...texts(".status li > [translate]")];
    const total = texts("[data-total]").join("");
    const points = texts("[data-check] .points strong").map(Number);

    await press("button", "Enlarge Events");
    for (let frames = 0; !all("[role=tabpanel] ol[aria-label^=Events]").length; frames++) {
        if (frames > 600) throw new Error("The list of events has not opened.");
        await new Promise(requestAnimationFrame);
    }
    const events = all("[role=tabpanel] li[data-tone]").map((row) => ({
        ticks: row.querySelector(".tick").textContent,
        text: row.querySelector("[translate]").textContent,
        value: row.querySelector(".mono")?.textContent.trim() ?? null,
    }));
    return { banner, events, total, points };
}"""


class Reading(NamedTuple):
    """What a page shows after `tick` ticks, and the `grade` that REST has for that moment.

    Attributes:
        banner: The text of the banner, and then each line of its *Details*.
        events: The lines of *Events*, each with its `ticks`, its `text` and the `value` of a read.
        total: The total in *Grade*, or "" if there is none.
        points: The points in each row of *Grade* that has a result.
    """

    tick: int
    grade: dict
    banner: list[str]
    events: list[dict]
    total: str
    points: list[int]


def list_false_statements_of_page(page, run_id, run):
    """Open the run `run_id` at the last tick of the `Truth` `run`, and return what is false there.

    For a moment within the run, pass `run.at(tick)`. `page` must show any path of the run's server.
    """
    return check_reading(read_page(page, run_id, run.tick), run)


def read_page(page, run_id, tick):
    """Open the run `run_id` after `tick` ticks, and return a `Reading`."""
    origin = "/".join(page.url.split("/")[:3])
    grade = page.request.get(f"{origin}/api/runs/{run_id}/grade?tick={tick}").json()
    visit(page, f"/runs/{run_id}" if grade["final"] else f"/runs/{run_id}?tick={tick - 1}")
    expect(page.locator("[data-grade-tick]")).to_have_attribute("data-grade-tick", str(tick))
    if grade["final"]:
        expect(status(page)).to_have_attribute("data-outcome", re.compile("."))
    return Reading(tick, grade, **page.evaluate(READ_PAGE))


def check_reading(reading, run):
    """Return a message for each statement in `reading` that is false, or has no check."""
    messages = [*_check_total(reading), *_check_banner(reading, run)]
    for row in reading.events:
        ticks = [int(tick) for tick in row["ticks"].split("–")]
        told = {
            "ticks": range(ticks[0], ticks[-1] + 1),
            "value": row["value"],
            "grade": reading.grade,
        }
        failures = _check(EVENTS, row["text"], run, told)
        messages += (f"{failure} (ticks {row['ticks']})" for failure in failures)
    return [f"At tick {run.tick - 1}: {message}" for message in dict.fromkeys(messages)]


def _check(patterns, text, run, told):
    try:
        patterns.check(text, run, told)
    except FalseStatementError as error:
        return [str(error)]
    return []


def _check_total(reading):
    total, maximum = _total_of(reading.grade)
    if not maximum:
        return
    text = " ".join(reading.total.split())
    forms = [f"{total} of {maximum} points$", f"^{total} points so far"]
    if not total:
        forms.append(f"^{maximum} points possible$")
    if total > maximum or not any(re.search(rf"(?<!\d){form}", text) for form in forms):
        yield f"Grade says {text!r}, and REST has {total} of {maximum} points."
    if sum(reading.points) != total:
        yield f"The rows {reading.points} do not add up to {total}."


def _check_banner(reading, run):
    grade = reading.grade
    quoted = {_plain(sentence) for sentence in _list_server_sentences(grade)}
    for text in reading.banner:
        if "`" in text:
            yield f"Raw backticks: {text!r}"
        told = {"grade": grade}
        for sentence in split_sentences(" ".join(text.split())):
            if _plain(sentence) not in quoted:
                yield from _check(BANNER, sentence, run, told)


def _plain(sentence):
    return sentence.replace("`", "").removesuffix(".").lower()


def _list_server_sentences(grade):
    texts = []
    if report := grade["tolerance"]:
        for answer in report, *report["faults"]:
            texts += answer["headline"], answer["evidence"]
    if verdict := grade["verdict"]:
        line = verdict["answers"][0]
        texts += line["headline"], line["brief"], line["detail"], line["advice"], *line["parts"]
    return [sentence for text in texts for sentence in split_sentences(" ".join(text.split()))]


def _total_of(grade):
    return tuple(grade["mp1"][name] + grade["mp2"][name] for name in ("total", "max"))


def _checks_of(grade):
    return grade["mp1"]["checks"] + grade["mp2"]["checks"]


# --- what the raw events say ---


def assert_names(group, peers):
    """Assert that a text that matches `GROUP` names exactly `peers`, or gives their number."""
    if counted := re.fullmatch(rf"({N}) peers", group):
        assert int(counted[1].replace(",", "")) == len(peers), peers
        return
    named, _, more = group.removesuffix(" more").rpartition(" and ")
    if group.endswith(" more"):
        assert parse_peers(named) < set(peers), peers
        assert len(parse_peers(named)) + int(more) == len(peers), peers
    else:
        assert parse_peers(group) == set(peers), peers


def assert_among(group, peers):
    """Assert that a text that matches `GROUP` names or counts only some of `peers`."""
    if counted := re.fullmatch(r"(\d+) peers", group):
        assert int(counted[1]) <= len(peers), peers
    else:
        assert parse_peers(re.sub(r" and \d+ more", "", group)) <= set(peers), peers


def find_states(run):
    """Return the state of each peer that has started, as the last event about it has left it."""
    states = {}
    for event in run.events:
        match event:
            case e.PeerStarted():
                states[event.peer] = "member" if event.starts_group else "joining"
            case e.MembersJoined():
                for peer in map(int, event.observers):
                    if states.get(peer) == "joining":
                        states[peer] = "member"
            case e.PeerLeaving():
                states[event.peer] = "leaving"
            case e.PeerLeft():
                states[event.peer] = "left"
            case e.PeerFailed():
                states[event.peer] = "crashed"
    return states


def peers_in(run, state):
    return {peer for peer, found in find_states(run).items() if found == state}


def listers_of(run, peer):
    return {observer for observer, members in run.lists.items() if peer in members} - {peer}


def suspecters_of(run, peer):
    suspecters = set()
    for event in run.events:
        if isinstance(event, e.PeerFailed | e.PeerLeft):
            suspecters.discard(event.peer)
        elif isinstance(event, e.MembershipEvent):
            pairs = zip(event.observers, event.members, strict=True)
            observers = {int(observer) for observer, member in pairs if member == peer}
            if isinstance(event, e.MembersSuspected):
                suspecters |= observers
            else:
                suspecters -= observers
    return suspecters


def find_member_lists(run):
    return {peer: frozenset(run.lists[peer] | {peer}) for peer in peers_in(run, "member")}


def find_newest_holders(run):
    """Return the running peers with the newest value, for each key that is not deleted."""
    copies = {}
    for event in run.events:
        match event:
            case e.CopyStored():
                copies.setdefault(event.key, {})[event.peer] = event
            case e.CopyDropped():
                copies.get(event.key, {}).pop(event.peer, None)
            case e.PeerFailed() | e.PeerLeft():
                for held in copies.values():
                    held.pop(event.peer, None)
    holders = {}
    for key, held in copies.items():
        newest = max(held.values(), key=lambda copy: copy.version, default=None)
        if newest and newest.value is not None:
            holders[key] = {peer for peer, copy in held.items() if copy.value == newest.value}
    return holders


def replicas_of(run, key):
    return set(Ring(sorted(peers_in(run, "member")), *run.scenario.placement).replicas(key))


def list_confirmed_keys(run):
    writes = (op for op in run.operations.values() if op.start.writes and op.has_succeeded)
    return {op.start.key for op in writes}


def list_damaged_keys(run, words, *, is_certain):
    """Return the keys whose copies have the damage that `words` name.

    A write without an answer may excuse the damage. `is_certain` leaves such keys out.
    """
    damaged = set()
    for key in list_confirmed_keys(run):
        values = set(run.copies.get(key, {}).values())
        allowed = run.allowed_values(key)
        writes = [op for op in run.histories[key] if op.start.writes and op.has_succeeded]
        last = max(writes, key=lambda op: op.end.tick).written
        if "no running peer" in words:
            is_damaged = not values and (None not in allowed if is_certain else last is not None)
        elif "wrong value" in words:
            is_damaged = values and last is not None and not values & allowed
        else:
            pending = {op.written for op in run.histories[key] if op.start.writes and not op.end}
            is_rewritten = is_certain and values & pending
            is_damaged = values and last is None and not (values & allowed or is_rewritten)
        if is_damaged:
            damaged.add(key)
    return damaged


def describe_ending(operation):
    if operation.end is None:
        return "waiting"
    return "gave-up" if operation.end.logged == "fail" else operation.end.outcome


def is_required_to_fail(run, operation):
    """Return whether the course's test has sent `operation` without a key or without a quorum."""
    start = operation.start
    without_quorum = start.tick == 225 and run.scenario.crud_test in ("READ", "UPDATE")
    return start.kind.upper() == run.scenario.crud_test and (
        without_quorum or start.key == "invalidKey"
    )


#: For each ending of an operation, its verbs.
ENDINGS = {
    "success": "succeeds?|succeeded",
    "failure": "(?:is|are|was) refused|fails?",
    "timeout": "times? out|timed out",
    "lost": "was lost|is lost: its coordinator went down|are lost: their coordinators went down",
    "gave-up": "(?:is|are|was) logged as failed",
    "wrong": "gets a wrong answer|get wrong answers",
    "waiting": "waits?",
}
VERB = f"(?P<verb>{'|'.join(ENDINGS.values())})"
REQUIRED = "(?P<required>, as the test requires)?"


def has_ended_as(run, operation, verb, required=None):
    ending = next(name for name, verbs in ENDINGS.items() if re.fullmatch(verbs, verb))
    if required and not is_required_to_fail(run, operation):
        return False
    if ending == "wrong":
        return run.is_wrong(operation)
    if ending == "lost" and operation.end:
        start = operation.start
        if not run.was_down(start.coordinator, start.tick, operation.end.tick):
            return False
    return describe_ending(operation) == ending


def list_user_actions(run):
    """Return the clicks, and the lines of the scenario, which a user may have added to a test."""
    return [action for action in (*run.clicks, *run.scenario.timeline) if action.tick < run.tick]


# --- the banner: peers and faults ---


@BANNER.fact(
    rf"(?P<count>{N}) (?P<noun>member|peer)s? (?:is|are) running(?:, with (?P<keys>{N}) keys?)?"
)
def group_is_running(run, count, noun, keys):
    assert count == len(peers_in(run, "member") if noun == "member" else run.up)
    assert keys in (None, len(find_newest_holders(run)))


@BANNER.fact(
    rf"{GROUP} (?:is|are) down, but still listed"
    rf"(?: by (?P<listers>{N}) peers?(?:, and suspected by (?P<suspecters>{N}))?)?"
)
def crashed_peers_are_listed(run, group, listers, suspecters):
    listed = {peer for peer in peers_in(run, "crashed") if listers_of(run, peer)}
    assert_names(group, listed)
    if listers is not None:
        [peer] = listed
        assert listers == len(listers_of(run, peer))
        assert (suspecters or 0) == len(suspecters_of(run, peer))


@BANNER.fact(rf"{GROUP} (?:is|are) down; no peer lists (?:it|them)")
def crashed_peers_are_unlisted(run, group):
    assert_names(group, {peer for peer in peers_in(run, "crashed") if not listers_of(run, peer)})


@BANNER.fact(rf"{GROUP} (?:is|are) down for the test")
def peers_are_down_in_the_test(run, group, told):
    start = told["tests"][0]["starts_at"]
    assert_among(group, {event.peer for event in run.of(e.PeerFailed, tick=start)} & run.down)
    assert not any(action.tick == start for action in list_user_actions(run))


@BANNER.fact(rf"{GROUP} (?:is|are) down")
def peers_are_down(run, group):
    assert_among(group, run.down)


@BANNER.fact(rf"{GROUP} (?:is|are) joining")
def peers_are_joining(run, group):
    assert_names(group, peers_in(run, "joining"))


@BANNER.fact(r"The peers have split into groups of (?P<sizes>\d+(?:(?:, | and )\d+)+)")
def peers_have_split(run, sizes, told):
    members = peers_in(run, "member")
    told["sides"] = {listed & members for listed in find_member_lists(run).values()}
    assert sorted(map(len, told["sides"])) == sorted(map(int, re.findall(r"\d+", sizes)))


@BANNER.fact("Each group lists only its own members")
def groups_list_themselves(run, told):
    lists = find_member_lists(run)
    assert all(lists[peer] & lists.keys() == side for side in told["sides"] for peer in side)


@BANNER.fact(
    r"Peer (?P<by>\d+) removed peer (?P<peer>\d+) at tick (?P<tick>\d+), although .* alive"
)
def live_peer_was_removed(run, by, peer, tick):
    assert (tick, by, peer, True) in {tuple(vars(removal).values()) for removal in run.removals}


@BANNER.fact(rf"You added (?P<count>{N}) faults?")
def user_added_faults(run, count):
    assert count <= len(list_user_actions(run))


@BANNER.fact(rf"You (?P<deeds>.+?)(?:, after (?P<others>{N}) other actions?)?")
def user_did(run, deeds, others):
    actions = list_user_actions(run)
    assert (others or 0) < len(actions)
    # The actions of one kind share their verb, as in "crashed peers 2 and 3".
    peers_by_verb = {}
    for action in sorted(actions, key=lambda action: -len(deed_of(action))):
        if of_peer := re.fullmatch(rf"(.+) ({PEERS})", deed_of(action)):
            peers_by_verb.setdefault(of_peer[1], set()).update(parse_peers(of_peer[2]))
        else:
            deeds = deeds.replace(deed_of(action), "")
    for verb, peers in peers_by_verb.items():
        if named := re.search(rf"\b{verb} {GROUP}", deeds):
            assert_among(named["group"], peers)
            deeds = deeds.replace(named[0], "")
    assert re.fullmatch("(, | and )*", deeds), deeds


# --- the banner: keys and operations ---

DAMAGE = (
    rf"(?P<count>{N}) of (?P<total>{N}) keys? (?:is|are|has|have) "
    "(?P<words>on no running peer|lost|a wrong value|back after a delete)"
)
#: Damage that no crash has caused is only counted after this many ticks.
GRACE_TICKS = 5


def assert_damage(run, count, total, words):
    assert total == len(list_confirmed_keys(run))
    assert count <= len(list_damaged_keys(run, words, is_certain=False))
    if "no running peer" in words:
        lasting = [
            list_damaged_keys(run.at(tick), words, is_certain=True)
            for tick in range(run.tick - GRACE_TICKS, run.tick + 1)
        ]
        assert count >= len(set.intersection(*lasting))


@BANNER.fact(rf"(?P<clauses>{N} of {N} keys? .*)")
def keys_are_damaged(run, clauses, told):
    assert re.fullmatch("(, | and )*", re.sub(DAMAGE, "", clauses)), clauses
    report = told["grade"]["tolerance"] or (told["grade"]["verdict"] or {}).get("tolerance")
    kinds = {"lost": "lost", "a wrong value": "wrong", "back after a delete": "returned"}
    for count, total, words in re.findall(DAMAGE, clauses):
        # The copies may hide a damage that the reads of an audit have shown.
        kind = kinds.get(words)
        misread = [key for key in report["misread"] if key["kind"] == kind] if report else []
        if not misread:
            assert words != "lost"
            assert_damage(run, int(count), int(total), words)
            continue
        states = run.at(misread[0]["tick"] + 1).final.possible_states
        found = {key for key in states if states[key] & {kind, "unanswered"}}
        if words != "lost":
            found |= list_damaged_keys(run, words, is_certain=False)
        assert int(count) <= len(found), found


@BANNER.fact(rf"The newest value of (?P<count>{N}) keys? is on fewer than (?P<wanted>\d+) peers")
def keys_lack_copies(run, count, wanted):
    assert wanted <= run.scenario.replicas
    assert count == sum(len(holders) < wanted for holders in find_newest_holders(run).values())


@BANNER.fact(rf"(?P<count>{N}) clients are waiting")
def clients_are_waiting(run, count):
    assert count == sum(operation.end is None for operation in run.operations.values())


@BANNER.fact(r"(?:A|The first) client has waited (?P<ticks>\d+) ticks to (?P<asked>.+)")
def client_has_waited(run, ticks, asked):
    first = next(op.start for op in run.operations.values() if op.end is None)
    assert (run.tick - 1 - first.tick, first.asked) == (ticks, asked)


@BANNER.fact(rf"The {OPERATION} {VERB} at tick (?P<tick>\d+){REQUIRED}")
def operation_has_ended(run, kind, key, verb, tick, required, told):
    ended = [op for op in run.histories[key] if op.end and op.end.tick == tick]
    told["operations"] = [
        op for op in ended if op.start.kind == kind and has_ended_as(run, op, verb, required)
    ]
    assert told["operations"]


@BANNER.fact("The test requires that")
def course_requires_the_failure(run, told):
    assert any(is_required_to_fail(run, operation) for operation in told["operations"])


@BANNER.fact(rf"It is the last of (?P<count>{N}) operations that got no answer")
def last_unanswered(run, count, told):
    # The failures that the test requires have a line of their own.
    last = told["operations"][0]
    earlier = [operation for operation in run.unanswered if operation.end.tick <= last.end.tick]
    required = sum(is_required_to_fail(run, operation) for operation in earlier)
    least = 2 if is_required_to_fail(run, last) else len(earlier) - required
    assert least <= count <= len(earlier)


@BANNER.fact(r"Clients got answers about (?P<key>\S+) that contradict each other")
def answers_contradict(run, key):
    assert has_contradiction(run, key)


def has_contradiction(run, key):
    """Return whether no order of the operations on `key` explains their answers."""
    operations = [op for op in run.histories[key] if op.is_answered or op.start.writes]

    def can_continue(value, left):
        answered = [operations[index] for index in left if operations[index].is_answered]
        if not answered:
            return True
        first_end = min(op.end.tick for op in answered)
        for index in left:
            op = operations[index]
            if op.start.tick > first_end:
                continue
            is_allowed = (value is None) == (op.start.kind == "create")
            if not op.start.writes:
                fits = op.found == value
            else:
                fits = not op.is_answered or is_allowed == op.has_succeeded
            is_written = op.start.writes and is_allowed
            if fits and can_continue(op.written if is_written else value, left - {index}):
                return True
        return False

    return not can_continue(None, frozenset(range(len(operations))))


# --- the banner: the course's test ---


@BANNER.fact(r"The first test starts at tick (?P<tick>\d+)")
def first_test_starts(run, tick):
    assert run.tick <= tick == (100 if run.scenario.crud_test == "CREATE" else 150)


@BANNER.fact(r"Tests? (?P<numbers>\d+(?:(?:, | and )\d+)*) of (?P<count>\d+): (?P<title>.+)")
def current_tests(run, numbers, count, title, told):
    checks = _checks_of(told["grade"])
    told["tests"] = [checks[int(number) - 1] for number in re.findall(r"\d+", str(numbers))]
    assert count == len(checks)
    assert told["tests"][0]["title"].lower().endswith(title.lower())
    started = [check["starts_at"] for check in checks if check["starts_at"] < run.tick]
    assert {test["starts_at"] for test in told["tests"]} == {max(started)} <= set(TEST_TICKS)
    # A test that ended long ago must not look like the current one.
    ends = [check["result_at"] for check in checks]
    assert None in ends or run.tick <= max(ends) + 10


@BANNER.fact("Waiting for the result")
def current_test_is_running(run, told):
    assert any(test["result_at"] is None for test in told["tests"])


@BANNER.fact(r"Ended at tick (?P<tick>\d+): (?P<points>.+) points")
def current_test_has_ended(run, tick, points, told):
    assert told["tests"][0]["starts_at"] <= tick < run.tick
    assert points == " and ".join(f"{test['points']} of {test['max']}" for test in told["tests"])


@BANNER.fact(r"“(?P<title>.+)” does not apply \(.+\)")
def check_does_not_apply(run, title, told):
    [test] = [test for test in told["tests"] if test["title"].lower().endswith(title.lower())]
    assert not test["applies"]
    assert any(action.tick <= test["result_at"] for action in list_user_actions(run))


@BANNER.fact(
    r"(?:The check|(?P<count>\d+) checks have failed, starting with) "
    r"“(?P<title>.+)”(?: has failed)?"
)
def checks_have_failed(run, count, title, told):
    ended = [check for check in _checks_of(told["grade"]) if check["result_at"] is not None]
    failed = [check for check in ended if check["applies"] and check["points"] < check["max"]]
    assert (count or 1, title) == (len(failed), failed[0]["title"])


@BANNER.fact(r"(?P<code>.+) has (?P<total>\d+) of (?P<maximum>\d+) points so far")
def points_so_far(run, code, total, maximum, told):
    assert (total, maximum) == _total_of(told["grade"])
    assert (code == "The built-in store") == (run.scenario.code is None)


# --- the banner: the guarantees ---


@BANNER.fact(
    r"Peer (?P<by>\d+) (?:does not list peer (?P<unlisted>\d+), a live member"
    r"|lists peer (?P<listed>\d+), which (?P<state>is down|is leaving|has not joined yet))"
    rf"(?: \((?P<count>{N}) lists are wrong\))?"
)
def list_is_wrong(run, by, unlisted, listed, state, count):
    lists = find_member_lists(run)
    assert (count or 1) == sum(members != lists.keys() for members in lists.values())
    if unlisted:
        assert unlisted in lists.keys() - lists[by]
    else:
        assert listed in lists[by] - lists.keys()
        assert (state == "is down") == (listed not in run.up)


@BANNER.fact(r"Peer (?P<peer>\d+) is running, but has not joined the group")
def peer_has_not_joined(run, peer):
    assert peer in peers_in(run, "joining")


@BANNER.fact(rf"(?P<count>{N}) peers are running, but they have formed no group")
def no_group(run, count):
    assert (count, set()) == (len(peers_in(run, "joining")), peers_in(run, "member"))


@BANNER.fact(rf"There are (?P<count>{N}) different .+ among (?P<members>{N}) live members")
def lists_differ(run, count, members):
    lists = find_member_lists(run)
    assert (count, members) == (len(set(lists.values())), len(lists))


@BANNER.fact(
    r"Peer (?P<a>\d+)'s .+ has (?P<size_a>\d+) members, and peer (?P<b>\d+)'s .+ "
    r"has (?P<size_b>\d+)"
)
def sizes_of_lists(run, a, size_a, b, size_b):
    lists = find_member_lists(run)
    assert (size_a, size_b) == (len(lists[a]), len(lists[b]))


@BANNER.fact(
    rf"Key (?P<key>\S+) belongs to (?P<replicas>{PEERS}), but (?:only )?{GROUP} "
    rf"(?:(?:has|have) its newest version|still (?:has|have) an (?P<old>old) copy)"
    rf"(?: \((?P<count>{N}) keys are misplaced\))?"
)
def key_is_misplaced(run, key, replicas, group, old, count):
    holders = find_newest_holders(run)
    assert parse_peers(replicas) == replicas_of(run, key)
    assert (count or 1) >= len(list_misplaced_keys(run))
    assert (count or 1) <= len(holders)
    if old:
        assert_among(group, run.up - holders[key])
    else:
        assert_names(group, holders[key])


@BANNER.fact(r"The peers (?P<verb>have until|had to recover by) tick (?P<tick>\d+)(?: to recover)?")
def deadline(run, verb, tick):
    assert (verb == "have until") == (run.tick - 1 <= tick)


@BANNER.fact("The property does not have to hold while (?P<line>.+) is active")
def fault_suspends_the_property(run, line):
    assert line in [str(period.fault) for period in run.in_force]


@BANNER.fact(
    r"This problem came back at tick (?P<tick>\d+), although there has been no fault or other "
    r"\w+ since tick (?P<since>\d+)"
)
def problem_came_back(run, tick, since):
    assert not any(since < fault.tick <= tick for fault in run.applied)


@BANNER.fact(
    r"(?:A|Only the disks? of crashed (?P<crashed>.+) can bring back the) write "
    r"to key (?P<key>\S+) "
    r"(?:that )?was acknowledged at tick (?P<tick>\d+)(?:, but it is lost)?"
    rf"(?: \((?P<count>{N}) keys are missing a write\))?"
)
def write_is_missing(run, crashed, key, tick, count, told):
    writes = [op for op in run.histories[key] if op.start.writes and op.has_succeeded]
    [write] = [op for op in writes if op.end.tick == tick]
    told["write"] = write
    assert (count or 1) <= len(list_missing_writes(run))
    if crashed:
        assert write.written not in run.copies[key].values()
        assert_among(crashed, run.down)


@BANNER.fact(
    r"(?:No peer has had it|It has not been in any peer's store) since tick "
    r"(?P<tick>\d+)(?:, but .+)?"
)
def write_is_gone_since(run, tick, told):
    write = told["write"]
    assert write.written not in run.at(tick + 1).copies[write.start.key].values()
    stored = run.of(e.CopyStored, key=write.start.key, value=write.written)
    assert all(event.tick <= tick for event in stored)


@BANNER.fact(rf"In total, (?P<count>{N}) keys have lost a write")
def keys_have_lost_writes(run, count):
    assert count <= len(list_missing_writes(run))


@BANNER.fact(
    rf"The store waits for {GROUP}(?:, which may have newer copies| to hand over keys|: too few .+)"
)
def store_is_waiting(run, group):
    assert_is_awaited(run, group)


@BANNER.fact(r"An earlier violation began at tick (?P<tick>\d+)")
def earlier_violation(run, tick):
    earlier = run.at(tick + 1)
    assert not earlier.has_correct_lists or earlier.unanswered or has_had_misplaced_key(earlier)


@BANNER.fact("(?P<text>.+)")
def fault_test_or_error(run, text, told):
    """Check the sentences that have no fixed words. This pattern has to be the last one."""
    faults = (period.fault for period in run.in_force)
    clauses = [fault.format_sentence(fault.says) for fault in faults]
    titles = [test["title"] for test in told.get("tests", ())]
    reports = (f"{error.text} {error.brief}" for error in run.of(e.NodeFailed))
    errors = [_plain(sentence) for report in reports for sentence in split_sentences(report)]
    is_named = any(known.lower().endswith(text.lower()) for known in clauses + titles)
    if not is_named and _plain(text) not in errors:
        # The banner quotes the same sentences about guarantees as the result does.
        SENTENCES.check(text, run, told)


# --- Events ---


def events_in(run, told, kind, **fields):
    return [event for event in run.of(kind, **fields) if event.tick in told["ticks"]]


def list_pairs(run, told, kind):
    """Return (tick, observer, member) for each change of `kind` in the ticks of a line."""
    return [
        (event.tick, int(observer), int(member))
        for event in events_in(run, told, kind)
        for observer, member in zip(event.observers, event.members, strict=True)
    ]


@EVENTS.fact(r"(?P<first>.+), and \d+ more like this")
def similar_events(run, first, told):
    EVENTS.check(first, run, told | {"ticks": told["ticks"][:1]})


@EVENTS.fact(rf"(?:(?P<you>You) crash )?{GROUP}(?(you)| crash(?:es)?)")
def peers_crash(run, you, group, told):
    crashes = events_in(run, told, e.PeerFailed)
    if you:
        ticks = {action.tick for action in list_user_actions(run)}
        crashes = [crash for crash in crashes if crash.tick in ticks]
    assert_among(group, {crash.peer for crash in crashes})


@EVENTS.fact(r"Peer (?P<peer>\d+) crashes (?P<clause>(?:after|before) .+)")
def peer_crashes_in_a_handler(run, peer, clause, told):
    [crash] = events_in(run, told, e.PeerFailed, peer=peer)
    assert crash.within.clause == clause


@EVENTS.fact(r"Peer (?P<peer>\d+) starts again, with (?P<disk>.+)")
def peer_restarts(run, peer, disk, told):
    [start] = events_in(run, told, e.PeerStarted, peer=peer)
    assert peer in run.at(start.tick).down or events_in(run, told, e.PeerFailed, peer=peer)
    assert start.keeps_store == ("empty" not in disk)


@EVENTS.fact(r"Peer (?P<peer>\d+) is new and (?:asks to join|starts)")
def peer_is_new(run, peer, told):
    assert run.of(e.PeerStarted, peer=peer)[0].tick in told["ticks"]


@EVENTS.fact(r"Peer (?P<peer>\d+) (?:leaves|announces that it is leaving and hands over its keys)")
def peer_leaves(run, peer, told):
    assert events_in(run, told, e.PeerLeaving, peer=peer)


@EVENTS.fact(r"The store continues without peer (?P<peer>\d+)")
def peer_is_forgotten(run, peer, told):
    assert f"FORGET {peer}" in [
        event.action.text for event in events_in(run, told, e.ActionApplied)
    ]


@EVENTS.fact(rf"{GROUP} (?:is|are) (?P<wrongly>wrongly )?suspected")
def peers_are_suspected(run, group, wrongly, told):
    suspected = set()
    for tick, _, peer in list_pairs(run, told, e.MembersSuspected):
        if any((peer in run.at(moment).up) == bool(wrongly) for moment in (tick, tick + 1)):
            suspected.add(peer)
    assert_among(group, suspected)


def list_removed_by_all(run, told):
    """Return the peers whose removal in the ticks of a line has left no list with them."""
    removed = set()
    for tick, _, peer in list_pairs(run, told, e.MembersRemoved):
        if not listers_of(run.at(tick + 1), peer):
            removed.add(peer)
    return removed


@EVENTS.fact(rf"All members have removed {GROUP}")
def peers_are_removed(run, group, told):
    assert_among(group, list_removed_by_all(run, told))


@EVENTS.fact(
    r"All live members have removed peer (?P<peer>\d+) from their lists, although it is alive"
)
def live_peer_is_removed(run, peer, told):
    assert peer in list_removed_by_all(run, told) & run.at(told["ticks"].stop).up


@EVENTS.fact("All running peers list each other")
def all_have_joined(run, told):
    assert run.at(told["ticks"].stop).has_correct_lists


@EVENTS.fact("From now on, (?P<clause>.+)")
def fault_begins(run, clause, told):
    faults = [event.fault for event in events_in(run, told, e.FaultBegan)]
    assert clause in [fault.format_sentence(fault.says) for fault in faults]


@EVENTS.fact("Rejected: (?P<text>.+)")
def action_is_rejected(run, text, told):
    rejected = events_in(run, told, e.ActionRejected)
    assert f"{text}." in [f"{event.action}. {event.reason}" for event in rejected]


@EVENTS.fact(r"Peer (?P<peer>\d+) raised an exception in (?P<handler>.+)")
def peer_raises(run, peer, handler, told):
    assert events_in(run, told, e.NodeFailed, peer=peer, handler=handler)


@EVENTS.fact(rf"{GROUP}: (?P<text>.+)")
def peers_say(run, group, text, told):
    said = events_in(run, told, e.NodeSaid)
    assert_among(group, {event.peer for event in said if event.text.removesuffix(".") == text})


@EVENTS.fact(
    rf"(?:{OPERATION}|(?P<count>{N}) (?P<kinds>\w+)s) {VERB}{REQUIRED}"
    "(?:: (?P<refusal>no such key|the key already exists))?"
)
def operations_end(run, kind, key, count, kinds, verb, required, refusal, told):
    found = []
    for operation in run.operations.values():
        start = operation.start
        is_named = (kind or kinds).lower() in (start.kind, "operation") and key in (None, start.key)
        if is_named and (operation.end or start).tick in told["ticks"]:
            found.append(operation)
    found = [operation for operation in found if has_ended_as(run, operation, verb, required)]
    if refusal:
        needs_key = refusal == "no such key"
        found = [
            operation
            for operation in found
            if needs_key == (operation.start.kind != "create")
            and run.of(e.ReplicaAnswered, transaction=operation.start.transaction, ok=False)
        ]
    if told["value"]:
        found = [operation for operation in found if operation.found == told["value"]]
    assert len(found) >= (count or 1)


@EVENTS.fact(DAMAGE)
def keys_become_damaged(run, count, total, words, told):
    assert_damage(run.at(told["ticks"].stop), count, total, words)


@EVENTS.fact("No (?P<words>key is missing|key has a wrong value|deleted key is back) any more")
def damage_ends(run, words, told):
    words = words.replace("is missing", "is on no running peer")
    assert not list_damaged_keys(run.at(told["ticks"].stop), words, is_certain=True)


@EVENTS.fact("A written value exists only on crashed peers")
def value_is_only_on_crashed_peers(run, told):
    then = run.at(told["ticks"].stop)
    assert list_missing_writes(then) & {key for *_, key in then.lost_copies}


def list_missing_writes(run):
    """Return the keys whose last confirmed write no running peer has."""
    missing = set()
    for key in list_confirmed_keys(run):
        writes = [op for op in run.histories[key] if op.start.writes and op.has_succeeded]
        last = max(writes, key=lambda op: op.end.tick).written
        values = set(run.copies.get(key, {}).values())
        # The copies that are compared here leave out the tombstones of a delete.
        if last is None or last not in values:
            missing.add(key)
    return missing


@EVENTS.fact(rf"The store waits for {GROUP}")
def store_waits(run, group, told):
    assert_is_awaited(run.at(told["ticks"].stop), group)


def assert_is_awaited(run, group):
    awaited = {peer for event in run.of(e.WaitChanged) for peer in event.awaited}
    assert_among(group, awaited | run.down)


def list_misplaced_keys(run):
    holders = find_newest_holders(run)
    return [key for key in holders if holders[key] != replicas_of(run, key)]


#: For each guarantee, what the raw events must show when it is violated.
VIOLATIONS = {
    "completeness": lambda run: not run.has_correct_lists,
    "agreement": lambda run: len(set(find_member_lists(run).values())) > 1,
    "accuracy": lambda run: any(removal.was_up for removal in run.removals),
    "replicas": list_misplaced_keys,
    "convergence": lambda run: any(len(set(held.values())) > 1 for held in run.copies.values()),
    "durability": list_missing_writes,
    "consistency": lambda run: any(has_contradiction(run, key) for key in run.histories),
    "progress": lambda run: not all(op.is_answered for op in run.operations.values()),
    "code": lambda run: run.of(e.NodeFailed),
}
PROMISES = {
    "Lists match the live peers": "completeness",
    "All peers see the same ring": "agreement",
    "No live peer is removed": "accuracy",
    "Keys are on their replicas": "replicas",
    "All copies become equal": "convergence",
    "No confirmed write is lost": "durability",
    "Clients get right answers": "consistency",
    "Clients get answers in time": "progress",
}


@EVENTS.fact(f"(?P<name>{'|'.join(VIOLATIONS)}) is violated")
def guarantee_is_violated(run, name, told):
    assert VIOLATIONS[name.lower()](run.at(told["ticks"].stop))


@EVENTS.fact("Do(?:es)? not apply under these faults: (?P<names>.+)")
def guarantees_do_not_apply(run, names, told):
    grade = told["grade"]
    exempt = grade["verdict"]["inapplicable"] if grade["verdict"] else grade["tolerance"]["exempt"]
    assert {PROMISES[name] for name in re.findall("“(.+?)”", names)} <= set(exempt)
    assert run.applied


@EVENTS.fact(r"(?P<lines>AT .+?) never (?:took effect|began)\. .+")
def lines_had_no_effect(run, lines):
    """Check the first group of lines. The reasons that follow it are advice."""
    struck = {str(event.fault) for event in run.of(e.FaultStruck)}
    rejected = {str(event.action) for event in run.of(e.ActionRejected)}
    may_miss = {str(fault) for fault in run.applied if getattr(fault, "may_miss", False)}
    for line in re.split("(?:, | and )(?=AT )", lines):
        is_idle_heal = re.fullmatch(r"AT (\d+) HEAL.*", line) and not run.of(
            e.FaultEnded, tick=int(line.split()[1])
        )
        assert line in rejected | (may_miss - struck) or is_idle_heal, line


@EVENTS.fact("(?P<text>.+)")
def fault_ends(run, text, told):
    """Check the sentences that have no fixed words. This pattern has to be the last one."""
    faults = [event.fault for event in events_in(run, told, e.FaultEnded)]
    assert f"{text}." in [fault.format_sentence(fault.ended) for fault in faults], "No check."
