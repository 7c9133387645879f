"""Build the scenes about the whole group: the opening, the closing, and all changes and faults."""

from collections.abc import Iterator
from itertools import groupby

from ringscope.analysis.stories.facts import StoryFacts
from ringscope.analysis.stories.fault_scenes import FaultScenes, active_faults
from ringscope.analysis.stories.node_scenes import describe_failures, describe_states
from ringscope.analysis.stories.peer_scenes import PeerScenes
from ringscope.analysis.stories.scene import MAJOR, Scene, StoryContext, highlight_peers
from ringscope.checking.properties import PropertyChange, faults, summarize_properties
from ringscope.checking.properties.wrong_answers import MAX_WRONG_ANSWERS
from ringscope.support.phrasing import capitalize, count, name_peers, number_word, verb

#: A wait gets a scene if it lasts at least this many ticks, or until the end of the run.
_LASTING_TICKS = 20


def opening_scene(run: StoryFacts) -> Scene | None:
    """Return the story's opening scene, or None if the run has not reached it yet.

    The opening is the moment at which all peers list each other (or have started, if they keep no
    lists). It comes earlier if a fault, an operation or a violation happens first.
    """
    time = run.tick
    members = len(run.members(time))
    peers = capitalize(count(members, "peer"))
    _, is_complete = run.complete_since[-1]
    have_all_started = members >= run.initial_peers
    has_anything_happened = run.changes or run.operations or run.nodes.violations
    if is_complete and have_all_started:
        title = f"{peers} have found each other." if members > 1 else "One peer is running alone."
    elif has_anything_happened or (have_all_started and not run.has_lists):
        title = f"{peers} {verb(members, 'is', 'are')} in the group."
    else:
        return None
    note = (
        "A peer is a computer. Each peer has a list of the peers that are alive, and together "
        "they store data. Time passes in steps called ticks."
    )
    if run.offered.may_crash:  # This is a user's code, and we know only its name.
        note = (
            f"A peer is a computer, and each peer runs `{run.offered.name}`. Time passes in steps "
            "called ticks."
        )
    return Scene(time, time, title, note, MAJOR, "The group")


def group_scenes(story: StoryContext) -> Iterator[Scene]:
    """Yield the scenes of crashes, leaves, joins and faults.

    Also yields the scenes in which the store waits for missing peers.
    """
    run = story.run
    peers = PeerScenes(story)
    faults = FaultScenes(story)
    first_change = min((change.tick for change in run.changes), default=run.tick)
    yield from faults.false_suspicions(run.complete or first_change, first_change)
    makers = {
        "crashed": peers.crashed,
        "left": peers.left,
        "joined": peers.joined,
        "returned": peers.joined,
        "began": faults.began,
        "ended": faults.ended,
    }
    for change in run.changes:
        yield from makers[change.what](change)
    yield from wait_scenes(story)


def _describe_unchecked(story: StoryContext) -> Iterator[str]:
    """Yield warnings about checks that prove nothing in this run, for the closing caption.

    An example is an invariant whose inputs never changed.
    """
    monitor = story.run.properties
    names = {"invariant", "eventually"}
    if story.run.offered.may_crash and any(not operation.writes for operation in story.operations):
        names.add("consistency")
    for verdict in summarize_properties(monitor.changes if monitor else ()):
        if verdict.name == faults.NAME or verdict.unchanged:
            yield verdict.text
        elif verdict.is_unchecked and verdict.name in names:
            yield f"The property {verdict.name} was not checked. {verdict.text}"


def closing_scene(story: StoryContext) -> Scene:
    """Return the last scene, which sums up the final state of the group, keys and requests."""
    run = story.run
    time = run.tick
    notes = [
        *_describe_listed_while_down(run),
        *describe_states(run, run.members(time), time),
        *describe_failures(run),
        *_describe_final_copies(run),
        *_describe_answers(story),
        *_describe_unfinished_requests(story),
        *_describe_unchecked(story),
    ]
    if _has_only_suspected_live_peers(run):
        notes.append("No live peer was ever removed from a list.")
    active = active_faults(run, run.changes[-1].tick) if run.changes else []
    if active:
        fault = active[-1]
        notes.append(f"Until the end of the run, {fault.format_sentence(fault.says)}.")
    is_uneventful = not story.operations and not run.changes and not run.offered.may_crash
    if is_uneventful:
        notes = [
            "Nothing has happened to the peers. You can add faults and requests in the workbench."
        ]
    return Scene(time, time, _describe_final_group(run), " ".join(notes), MAJOR, "The end")


def _describe_final_group(run: StoryFacts) -> str:
    members = len(run.members(run.tick))
    if not members:
        return "At the end, no peer is left in the group."
    group = f"At the end, {count(members, 'peer')} {verb(members, 'is', 'are')} in the group"
    _, is_complete = run.complete_since[-1]
    if is_complete and members > 1:
        return f"{group}, and each peer lists all the others."
    return f"{group}."


def _describe_listed_while_down(run: StoryFacts) -> Iterator[str]:
    if not run.keeps_lists:
        return
    if down := run.listed_while_down():
        are = verb(len(down), "is", "are")
        yield f"{capitalize(name_peers(down))} {are} down, but still in a member list."


def _describe_final_copies(run: StoryFacts) -> Iterator[str]:
    copies, missing, lost = run.counts
    if wait := describe_final_wait(run):
        yield wait
    elif lost:
        keys = capitalize(count(lost, "key is", "keys are"))
        yield f"{keys} missing: no running peer has a copy any more."
    elif copies:
        subject = capitalize(count(missing, "copy is", "copies are")) if missing else "No copy is"
        yield f"{subject} missing."


def _describe_answers(story: StoryContext) -> Iterator[str]:
    """Yield sentences on how many requests got no answer, and how many got a wrong answer."""
    _, _, lost_keys = story.run.counts
    ended = [operation for operation in story.operations if operation.outcome]
    unanswered = sum(operation.outcome in ("timeout", "lost") for operation in ended)
    if unanswered:
        subject = f"{number_word(unanswered)} of {number_word(len(ended))} requests"
        subject = capitalize(subject) if len(ended) > 1 else "The only request"
        yield f"{subject} got no answer."
    elif len(ended) > 1 and not lost_keys and not story.wrong:
        subject = "Both" if len(ended) == 2 else f"All {number_word(len(ended))}"
        yield f"{subject} requests got an answer."

    wrong = sum(operation.transaction in story.wrong for operation in ended)
    if wrong:
        answers = count(wrong, "answer was", "answers were")
        subject = capitalize(answers) if wrong < MAX_WRONG_ANSWERS else f"At least {answers}"
        yield f"{subject} wrong."


def _describe_unfinished_requests(story: StoryContext) -> Iterator[str]:
    unfinished = sum(not operation.outcome for operation in story.operations)
    is_log = not story.t_fail and story.run.offered.shows_rounds
    if unfinished and is_log:
        yield f"The log does not show how {count(unfinished, 'request')} ended."


def _has_only_suspected_live_peers(run: StoryFacts) -> bool:
    """Return whether live peers were suspected after the group was complete, but never removed."""
    # A peer that leaves keeps its own member list until the end, so this test is unreliable then.
    if any(change.what == "left" for change in run.changes):
        return False
    first_complete = run.complete or 0
    last_list_change, _ = run.complete_since[-1]
    last_suspicion_change, _ = run.false_suspicions[-1]
    return last_list_change <= first_complete < last_suspicion_change


def wait_scenes(story: StoryContext) -> Iterator[Scene]:
    """Yield a caption for each long period in which the store is blocked by missing peers.

    Also yield one when an operator tells the store to go on without them (the `FORGET` action).
    """
    run = story.run
    changes = _progress_changes(run)
    for change, after in zip(changes, [*changes[1:], None], strict=False):
        if change.cures and (after is None or after.tick - change.tick >= _LASTING_TICKS):
            fix = change.cures[0].lines
            yield Scene(change.tick, change.tick, change.brief, change.advice, MAJOR, suggest=fix)
    for tick, forgotten in groupby(run.forgotten, key=lambda entry: entry[0]):
        peers = [peer for _, peer in forgotten]
        title = f"A person tells the store to continue without {name_peers(peers)}."
        note = (
            f"Any write that is stored only on {verb(len(peers), 'this peer', 'these peers')} is "
            "lost."
        )
        yield Scene(tick, tick + 1, title, note, MAJOR, highlights=highlight_peers(peers))


def describe_final_wait(run: StoryFacts) -> str:
    """Describe which peers the store still waits for at the end of the run, and how to fix that.

    Returns "" if the store is not waiting.
    """
    changes = _progress_changes(run)
    if not changes or not changes[-1].cures:
        return ""
    last = changes[-1]
    return f"{last.brief} {last.advice}"


def _progress_changes(run: StoryFacts) -> list[PropertyChange]:
    changes = run.properties.changes if run.properties else []
    return [change for change in changes if change.name == "progress"]
