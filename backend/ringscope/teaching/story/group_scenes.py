"""Build the scenes about the whole group: the opening, the closing, and all changes and faults."""

from collections.abc import Iterator

from ringscope.history.properties import faults, summarize_properties
from ringscope.history.properties.wrong_answers import MAX_WRONG_ANSWERS
from ringscope.phrasing import capitalize, count, name_peers, number_word, verb
from ringscope.teaching.story.facts import StoryFacts
from ringscope.teaching.story.fault_scenes import FaultScenes, active_faults
from ringscope.teaching.story.node_scenes import describe_failures, describe_states
from ringscope.teaching.story.peer_scenes import PeerScenes
from ringscope.teaching.story.scene import MAJOR, Scene, StoryContext
from ringscope.teaching.story.wait_scenes import describe_final_wait, wait_scenes


def opening_scene(run: StoryFacts) -> Scene | None:
    """Return the story's opening scene, or None if the run has not reached it yet.

    The opening is the moment at which all peers list each other (or have started, if they keep no
    lists). It comes earlier if a fault, an operation or a violation happens first.
    """
    time = run.tick
    members = len(run.members(time))
    peers = capitalize(count(members, "peer"))
    if run.complete_since[-1][1] and members >= run.initial_peers:
        title = f"{peers} have found each other." if members > 1 else "One peer is running alone."
    elif (
        run.changes
        or run.operations
        or run.nodes.violations
        or (members >= run.initial_peers and not run.has_lists)
    ):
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
    run, peers, faults = story.run, PeerScenes(story), FaultScenes(story)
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
    monitor, names = story.run.properties, {"invariant", "eventually"}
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
    members = len(run.members(time))
    is_complete, complete = run.complete_since[-1][1], run.complete or 0
    title = f"At the end, {count(members, 'peer')} {verb(members, 'is', 'are')} in the group"
    title += ", and each peer lists all the others." if is_complete and members > 1 else "."
    if not members:
        title = "At the end, no peer is left in the group."
    copies, missing, lost = run.counts
    notes = [*describe_states(run, run.members(time), time), *describe_failures(run)]
    if run.keeps_lists and (down := run.listed_while_down()):
        are = verb(len(down), "is", "are")
        notes.insert(0, f"{capitalize(name_peers(down))} {are} down, but still in a member list.")
    if wait := describe_final_wait(run):
        notes.append(wait)
    elif lost:
        keys = capitalize(count(lost, "key is", "keys are"))
        notes.append(f"{keys} missing: no running peer has a copy any more.")
    elif copies:
        subject = capitalize(count(missing, "copy is", "copies are")) if missing else "No copy is"
        notes.append(f"{subject} missing.")
    ended = [operation for operation in story.operations if operation.outcome]
    if unanswered := sum(operation.outcome in ("timeout", "lost") for operation in ended):
        subject = f"{number_word(unanswered)} of {number_word(len(ended))} requests"
        subject = capitalize(subject) if len(ended) > 1 else "The only request"
        notes.append(f"{subject} got no answer.")
    elif len(ended) > 1 and not lost and not story.wrong:
        all_ = "Both" if len(ended) == 2 else f"All {number_word(len(ended))}"
        notes.append(f"{all_} requests got an answer.")
    if wrong := sum(operation.transaction in story.wrong for operation in ended):
        subject = count(wrong, "answer was", "answers were")
        notes.append(
            f"{capitalize(subject) if wrong < MAX_WRONG_ANSWERS else f'At least {subject}'} wrong."
        )
    if (
        (open_ := len(story.operations) - len(ended))
        and not story.t_fail
        and run.offered.shows_rounds
    ):
        notes.append(f"The log does not show how {count(open_, 'request')} ended.")
    notes += _describe_unchecked(story)
    # A peer that leaves keeps its own member list until the end, so this test is unreliable then.
    has_left = any(change.what == "left" for change in run.changes)
    if run.complete_since[-1][0] <= complete < run.false_suspicions[-1][0] and not has_left:
        notes.append("No live peer was ever removed from a list.")
    if active := active_faults(run, run.changes[-1].tick) if run.changes else []:
        notes.append(f"Until the end of the run, {active[-1].format_sentence(active[-1].says)}.")
    if not story.operations and not run.changes and not run.offered.may_crash:
        notes = [
            "Nothing has happened to the peers. You can add faults and requests in the workbench."
        ]
    return Scene(time, time, title, " ".join(notes), MAJOR, "The end")
