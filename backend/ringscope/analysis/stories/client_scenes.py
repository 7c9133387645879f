"""Write the captions that narrate client operations: their requests, answers and timeouts."""

from bisect import bisect_right
from collections import Counter
from collections.abc import Callable, Iterator, Sequence

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.stories.scene import (
    AFTERMATH_TICKS,
    MAJOR,
    MINOR,
    NORMAL,
    OMITTED,
    Highlights,
    Scene,
    StoryContext,
    highlight_peers,
    outcome_scene,
)
from ringscope.analysis.why.operation_trace import OperationTrace
from ringscope.checking.history.operations import OperationView
from ringscope.support.phrasing import (
    capitalize,
    count,
    join_words,
    name_peers,
    name_span,
    number_word,
    quote_names,
    verb,
)

#: Operations that start within this number of ticks count as simultaneous.
_SIMULTANEOUS_TICKS = 3
#: At most this many timeouts get a scene. The closing scene counts all of them.
_MAX_TIMEOUTS = 8

#: A function that returns the messages and answers of an operation.
type TraceOperation = Callable[[OperationView], OperationTrace]


def describe_request(operation: OperationView) -> str:
    """Return a phrase that describes the client's request, such as `asks peer 8 for coffee`."""
    if operation.request:
        return f"sends {quote_names(operation.request)} to peer {operation.coordinator}"
    kind = OPERATIONS[operation.kind]
    plea = _fill_template(kind.plea or f"to {kind.phrase}", operation)
    return f"asks peer {operation.coordinator} {plea}"


def _describe_quorum(operation: OperationView) -> str:
    return f"{number_word(operation.quorum)} {verb(operation.quorum, 'is', 'are')} needed"


def _fill_template(template: str, operation: OperationView) -> str:
    """Return `template` with the operation's key and values filled in.

    For example, "change {key} to {value}" describes changing the key coffee to the value white.
    """
    kind = OPERATIONS[operation.kind]
    texts = dict(zip(kind.operand_names, operation.operands, strict=True))
    named = {"key": operation.key, "value": operation.value, **texts}
    return template.format_map({name: quote_names(text) for name, text in named.items()})


def _verb(operation: OperationView) -> str:
    """Return the verb that describes the operation, such as `ask for`."""
    return OPERATIONS[operation.kind].phrase.partition(" {")[0]


def _describe_write(operation: OperationView) -> str:
    phrase = _fill_template(OPERATIONS[operation.kind].phrase, operation)
    third_person = phrase.replace(" ", "s ", 1)  # The first word is the verb.
    return f"A client {third_person}."


def _explain_read(operation: OperationView, replicas: Sequence[int]) -> str:
    """Return sentences on which `replicas` the coordinator has asked, and how many must answer."""
    others = [peer for peer in replicas if peer != operation.coordinator]
    steps = []
    if others:
        steps.append(f"asked {name_peers(others)}")
    if operation.coordinator in replicas:
        steps.append("looked at its own copy")
    why = ", because a single answer could be out of date" if operation.quorum > 1 else ""
    return (
        f"Peer {operation.coordinator} has {', and '.join(steps)}. "
        f"It needs {count(operation.quorum, 'answer', 'equal answers')}{why}."
    )


def _describe_few_replies(trace: OperationTrace, replies: int) -> str:
    """Return a clause such as `Only one of three peers confirms it`."""
    does = "confirm" if trace.writes else "answer"
    it = " it" if trace.writes else ""
    if not replies:
        return f"No peer {does}s{it}"
    if replies < len(trace.replicas):
        few = f"{number_word(replies)} of {count(len(trace.replicas), 'peer')}"
    else:
        few = count(replies, "peer")
    return f"Only {few} {verb(replies, f'{does}s', does)}{it}"


def _explain_needed_replies(operation: OperationView, trace: OperationTrace) -> str:
    replies = count(operation.quorum, "confirmation" if trace.writes else "answer")
    needs = f"Peer {operation.coordinator} needs {replies}"
    if operation.quorum <= 1:
        return f"{needs}."
    risk = "crash" if trace.writes else "be out of date"
    return f"{needs}, because a single peer could {risk}."


def _has_counted_all_replies(operation: OperationView, trace: OperationTrace) -> bool:
    """Return whether each replica that the coordinator heard from has an answer in `trace`.

    A replica may have replied to a read with a message that did not count as an answer. In that
    case we must not say that too few replicas replied.
    """
    if trace.writes:
        return True
    coordinator = operation.coordinator
    heard = {
        message.source
        for message in trace.messages
        if message.arrives and message.target == coordinator
    }
    if coordinator in operation.replicas or coordinator in trace.replicas:
        heard.add(coordinator)
    return heard <= {answer.peer for answer in trace.answers}


class _Narrated:
    """What the scenes so far have shown, so that a later scene does not repeat it.

    Attributes:
        covered: The transaction numbers of operations that share an earlier operation's scene.
        values: The last known value of each key.
        unanswered: Each key's last unanswered operation.
        timeouts: The number of timeouts, without those of repeated requests.
    """

    def __init__(self) -> None:
        self.covered: set[int] = set()
        self.values: dict[str, str | None] = {}
        self.unanswered: dict[str, OperationView] = {}
        self.timeouts = 0

    def is_repeated(self, operation: OperationView) -> bool:
        """Return whether `operation` repeats an earlier request that got no answer."""
        before = self.unanswered.get(operation.key)
        if before is None:
            return False
        return before.kind == operation.kind and (before.ended or 0) < operation.started


def _simultaneous_requests(operations: Sequence[OperationView], index: int) -> list[OperationView]:
    """Return the operations that start just after `operations[index]`, with its kind and key."""
    first = operations[index]
    last_tick = first.started + _SIMULTANEOUS_TICKS
    end = bisect_right(operations, last_tick, key=lambda other: other.started)
    return [
        other
        for other in operations[index + 1 : end]
        if other.key == first.key and other.kind == first.kind
    ]


class ClientScenes:
    """Builds the captioned steps (scenes) that narrate the client operations of a run.

    Scenes that show something new are marked as important, because long stories get shortened.

    Args:
        trace: Returns the messages and answers of an operation.
        failure: The sentence that reports a failed operation.
    """

    def __init__(self, story: StoryContext, trace: TraceOperation, failure: str) -> None:
        self._story = story
        self._run = story.run
        self._trace = trace
        self._failure = failure
        self._starts = Counter(
            (operation.started, operation.kind) for operation in story.operations
        )
        #: Maps the tick at which operations started to the end of their "saved anyway" scene. The
        #: summary of a crowd must not come before that scene.
        self._followed_until: dict[int, int] = {}

    def scenes(self) -> Iterator[Scene]:
        """Yield captioned steps for the client operations. The caller must sort them by time."""
        yield from self._crowd_scenes()
        followed = list(filter(self._story.is_followed, self._story.operations))
        narrated = _Narrated()
        for index, operation in enumerate(followed):
            if operation.transaction in narrated.covered:
                continue
            simultaneous = [
                other
                for other in _simultaneous_requests(followed, index)
                if other.transaction not in narrated.covered
            ]
            if scene := self._partition_scene([operation, *simultaneous]):
                narrated.covered.update(other.transaction for other in simultaneous)
                narrated.values.pop(operation.key, None)
                yield scene
                continue
            for other in simultaneous:
                if other.outcome == operation.outcome and other.value == operation.value:
                    narrated.covered.add(other.transaction)
            if operation.outcome == "success":
                yield self._narrate_success(operation, narrated)
            elif operation.outcome is not None:
                yield from self._narrate_no_success(operation, narrated)
        yield from self._crowd_results()

    def _narrate_success(self, operation: OperationView, narrated: _Narrated) -> Scene:
        """Return the scene of a successful operation, and record it in `narrated`."""
        kind = OPERATIONS[operation.kind]
        if kind.writes:
            scene = self._write_scene(operation)
        else:
            scene = self._read_scene(operation, narrated.is_repeated(operation))

        key = operation.key
        value = None if kind.deletes else operation.value
        is_new = key in narrated.unanswered or narrated.values.get(key) != value
        narrated.unanswered.pop(key, None)
        narrated.values[key] = value

        if is_new and key == self._story.key:
            least_weight = NORMAL
        elif is_new and not kind.writes:
            least_weight = MINOR
        else:
            least_weight = OMITTED
        return scene._replace(weight=max(scene.weight, least_weight))

    def _narrate_no_success(self, operation: OperationView, narrated: _Narrated) -> Iterator[Scene]:
        """Yield the scenes of a refused or unanswered operation, and record it in `narrated`."""
        is_repeated = narrated.is_repeated(operation)
        is_timeout = operation.outcome == "timeout"
        if is_timeout and not is_repeated:
            narrated.timeouts += 1
        if not is_timeout or narrated.timeouts <= _MAX_TIMEOUTS:
            yield from self._unsuccessful(operation, is_repeated)
        if operation.outcome != "failure":
            narrated.unanswered[operation.key] = operation

    # --- many clients ----------------------------------------------------------------------------

    def _crowd_scenes(self) -> Iterator[Scene]:
        """Yield a scene for each tick in which many operations start, if any of them times out."""
        for tick, crowd in self._story.crowds.items():
            timeouts = [op for op in crowd if op.outcome == "timeout"]
            if not timeouts:
                continue
            kinds = {op.kind for op in crowd}
            do = _verb(crowd[0]) if len(kinds) == 1 else "ask for"
            title = f"Clients {do} {number_word(len(crowd))} keys at the same moment."
            note = ""
            if any(op.key == self._story.key for op in timeouts):
                note = f"The story follows one of these keys: {quote_names(self._story.key)}."
            highlights = (("panel", "operations"),)
            yield Scene(tick, tick + 1, title, note, MAJOR, "Many clients", highlights)

    def _crowd_results(self) -> Iterator[Scene]:
        """Yield a caption such as "Three of the ten clients get no answer.", where that applies.

        It is about more than eight operations that start in the same tick.
        """
        for tick, crowd in self._story.crowds.items():
            unanswered = [op for op in crowd if op.outcome in ("timeout", "lost")]
            if not unanswered:
                continue
            end = max(op.ended or 0 for op in crowd) + 1
            how_many = capitalize(number_word(len(unanswered)))
            subject = f"{how_many} of the {number_word(len(crowd))} clients"
            title = f"{subject} {verb(len(unanswered), 'gets', 'get')} no answer."
            note = ""
            crashed = sorted({op.coordinator for op in unanswered if op.outcome == "lost"})
            if all(op.outcome == "lost" for op in unanswered):
                they = verb(len(unanswered), "This client", "These clients")
                note = f"{they} had asked {name_peers(crashed)}, which crashed before answering."
            highlights = (("panel", "operations"), *highlight_peers(crashed))
            end = max(end, self._followed_until.get(tick, 0))
            yield Scene(end - 1, end, title, note, MAJOR, "", highlights)

    # --- successful operations -------------------------------------------------------------------

    def _write_scene(self, operation: OperationView) -> Scene:
        story = self._story
        end = (operation.ended or 0) + 1
        kind = OPERATIONS[operation.kind]
        title = _describe_write(operation)
        note = ""
        weight = OMITTED
        chapter = ""
        if operation.key == story.key:
            stored = None if kind.deletes else operation.value
            holders = [peer for peer, copy in story.stored(end).items() if copy.value == stored]
            title, note = self._caption_with_holders(operation, holders)
            if not kind.needs_key and story.is_new("create"):
                weight = MAJOR
                chapter = "A key"
                note = self._explain_replicas(operation, holders) if self._run.has_ring else ""
        if operation.started in story.crowds:
            keys = count(self._starts[operation.started, operation.kind] - 1, "other key")
            note = f"{note} At the same moment, clients {_verb(operation)} {keys}.".strip()
        scene = outcome_scene(operation, title, note, weight, story.highlights())
        return scene._replace(chapter=chapter)

    def _caption_with_holders(
        self, operation: OperationView, holders: Sequence[int]
    ) -> tuple[str, str]:
        """Return the title and note for a write whose result is now on the peers `holders`."""
        kind = OPERATIONS[operation.kind]
        has_versions = self._run.offered.has_versions
        title = _describe_write(operation)
        peers = capitalize(name_peers(holders)) if holders else ""
        if holders and kind.deletes and has_versions:
            store = verb(len(holders), "stores", "store")
            note = (
                f"{peers} {store} a record that the key was deleted, so that no old copy "
                "comes back."
            )
            return title, note
        if holders and kind.stores:
            title += f" {peers} now {verb(len(holders), 'keeps', 'keep')} it."
        elif not has_versions:
            # A user's node, such as a counter, may store a different value than the one sent.
            title = (
                f"A client {describe_request(operation)}. The client is told that the request "
                "succeeded."
            )
        return title, ""

    def _explain_replicas(self, operation: OperationView, holders: Sequence[int]) -> str:
        """Return sentences that explain how the ring placed a new key on the peers `holders`.

        Returns "" if the key has only one replica, or if the ring does not explain its placement.
        """
        missing = set(operation.replicas) - set(holders)
        replicas = self._run.replica_set(self._story.key, operation.started, missing)
        crashed = {
            peer
            for change in self._run.changes
            if change.what == "crashed" and change.tick <= operation.started
            for peer in change.peers
        }
        crashed -= set(self._run.members(operation.started + 1))
        follows_ring = set(replicas) == set(operation.replicas) and missing <= crashed
        if len(replicas) < 2 or not follows_ring:
            return ""
        keep = "each keep a copy"
        if missing:
            has = verb(len(missing))
            keep = f"should each keep a copy, but {name_peers(list(missing))} {has} crashed"
        position = "A key's name decides its position on the ring."
        return f"{position} The next {number_word(len(replicas))} peers clockwise {keep}."

    def _read_scene(self, operation: OperationView, is_repeated: bool) -> Scene:
        story = self._story
        trace = self._trace(operation)
        end = (operation.ended or 0) + 1
        answered = {answer.peer for answer in trace.answers}
        silent = [peer for peer in trace.replicas if peer not in answered]
        quorum = f"{number_word(operation.quorum)} {verb(operation.quorum, 'is', 'are')}"
        weight = NORMAL if operation.key == story.key and story.is_new("read") else OMITTED
        key = quote_names(operation.key)
        value = quote_names(operation.value)
        if not self._run.offered.shows_rounds:  # The number of required answers is unknown.
            title = f"A client {describe_request(operation)}. It gets {value}."
            note = ""
        elif is_repeated:
            title = f"A client asks for {key} once more. It gets {value}."
            peers = capitalize(count(len(answered), "peer has", "peers have"))
            note = f"{peers} answered, and {_describe_quorum(operation)}."
        elif silent:
            peers = name_peers(silent)
            if set(silent) & set(self._run.members(end)):
                how = f"without waiting for {peers}"
            else:
                how = f"although {peers} {verb(len(silent), 'is', 'are')} silent"
            title = f"A client asks for {key}. It gets {value}, {how}."
            subject = (
                f"{capitalize(number_word(len(answered)))} of {count(len(trace.replicas), 'peer')}"
            )
            note = f"{subject} have answered, and {quorum} enough."
            if story.is_new("silent"):
                weight = NORMAL
        else:
            title = f"A client asks peer {operation.coordinator} for {key}. It gets {value}."
            note = _explain_read(operation, trace.replicas)
        return outcome_scene(operation, title, note, weight, story.highlights())

    # --- other operations ------------------------------------------------------------------------

    def _unsuccessful(self, operation: OperationView, is_repeated: bool) -> Iterator[Scene]:
        highlights = (("key", operation.key),) if operation.key == self._story.key else ()
        title = f"A client {describe_request(operation)}."
        note = ""
        if operation.outcome == "timeout" and not is_repeated:
            yield from self._timeout_scenes(operation, title, highlights)
            return
        if operation.outcome == "failure":
            title = f"{title} {self._failure}"
            # In a log a timeout looks like a failure.
            answers = len(self._trace(operation).answers)
            if answers < operation.quorum and self._run.offered.shows_rounds:
                if answers:
                    subject = f"Only {count(answers, 'peer has', 'peers have')}"
                else:
                    subject = "No peer has"
                note = f"{subject} answered, and {_describe_quorum(operation)}."
        elif operation.outcome == "lost":
            title = f"{title} But peer {operation.coordinator} stops, so there will be no answer."
        else:
            title = f"{title} Again there is no answer in time."
        yield outcome_scene(operation, title, note, NORMAL, highlights)

    def _timeout_scenes(
        self, operation: OperationView, request: str, highlights: Highlights
    ) -> Iterator[Scene]:
        """Yield up to three scenes for an operation that timed out.

        They show that too few replicas reply, that the operation times out, and that a write was
        stored anyway.
        """
        start = operation.started + 1
        end = (operation.ended or 0) + 1
        trace = self._trace(operation)
        replied = min(trace.since + 3, end)
        replies = sum(answer.tick <= replied for answer in trace.answers)
        shows_rounds = self._run.offered.shows_rounds
        is_few = (
            replies == len(trace.answers) < operation.quorum
            and _has_counted_all_replies(operation, trace)
            and shows_rounds
        )
        clause = _describe_few_replies(trace, replies)
        after = f"After {count(end - start, 'tick')}"
        note = _explain_needed_replies(operation, trace) if shows_rounds else ""
        if replied < end - 1 and is_few:
            yield Scene(
                start, replied, f"{request} {clause}.", note, MAJOR, "", highlights, (operation,)
            )
            start = replied
            title = f"{after}, the operation times out: the client gets no answer."
            note = ""
        else:
            title = f"{request} {after}, the client still has no answer."
            if is_few:
                note = f"{clause}, and {_describe_quorum(operation)}."
        yield Scene(
            start, end, title, note, MAJOR, "", highlights, (operation,), reveals_outcome=True
        )
        yield from self._written_anyway(operation, end)

    def _written_anyway(self, operation: OperationView, end: int) -> Iterator[Scene]:
        """Yield a scene if a write that timed out at tick `end` was stored anyway.

        This applies only to the key that the story follows, and to a value that is written once.
        """
        story = self._story
        if operation.key != story.key or not OPERATIONS[operation.kind].stores:
            return
        changes = [time for time, _ in story.key_history if end < time <= end + 2 * AFTERMATH_TICKS]
        time = max([end + 1, *changes])
        holders = [peer for peer, value in story.values(time).items() if value == operation.value]
        writes_of_value = sum(
            other.key == operation.key
            and OPERATIONS[other.kind].writes
            and other.value == operation.value
            for other in story.operations
        )
        if holders and writes_of_value == 1:
            peers = f"{name_peers(holders)} {verb(len(holders))}"
            title = f"But {quote_names(story.key)} was saved anyway: {peers} it."
            note = (
                "A timeout does not mean that the request failed. The client cannot know whether "
                "it was carried out."
            )
            self._followed_until[operation.started] = time
            yield Scene(time - 1, time, title, note, MAJOR, "", story.highlights())

    # --- partitions ------------------------------------------------------------------------------

    def _partition_scene(self, operations: Sequence[OperationView]) -> Scene | None:
        """Return a scene that compares the same request on the sides of a network partition.

        `operations` must have the same kind and key. Returns None if there is no partition, or if
        one of its sides has no finished operation among them.
        """
        first = operations[0]
        sides = self._sides_at(first.started)
        if not sides:
            return None
        asked = _first_on_each_side(operations, sides)
        if not asked:
            return None
        title = f"{_describe_requests(asked)}. {_describe_outcomes(asked)}."
        note = self._count_on_sides(first, sides) if self._run.offered.shows_rounds else ""
        if _are_conflicting_reads(asked):
            if len(sides) == 2:
                note = "Neither side can know what the other has done."
            else:
                note = "No side can know what the others have done."
        start = min(op.started for op in asked) + 1
        end = max(op.ended or 0 for op in asked) + 1
        highlights = self._story.highlights()
        return Scene(
            start, end, title, note, MAJOR, "", highlights, tuple(asked), reveals_outcome=True
        )

    def _sides_at(self, tick: int) -> Sequence[Sequence[int]]:
        """Return the peers on each side of the partition in `tick`, or () if there is none."""
        splits = [change for change in self._run.changes if change.tick <= tick and change.sides]
        if not splits or splits[-1].what == "ended":
            return ()
        return splits[-1].sides

    def _count_on_sides(self, operation: OperationView, sides: Sequence[Sequence[int]]) -> str:
        """Describe how many answers are needed, and how many copies each side of a split has."""
        holders = self._story.values(operation.started).keys()
        numbers = [len(holders & set(side)) for side in sides]
        copies = [count(numbers[0], "copy", "copies"), *map(number_word, numbers[1:])]
        needs = f"Each request needs {count(operation.quorum, 'answer')}"
        if len(set(numbers)) == 1 and numbers[0]:
            return f"{needs}, and each side has {copies[0]}."
        have = [f"{name_span(sides[0])} have {copies[0]}"]
        for side, number in zip(sides[1:], copies[1:], strict=True):
            have.append(f"{name_span(side)} {number}")
        return f"{needs}. {capitalize(join_words(have))}."


def _first_on_each_side(
    operations: Sequence[OperationView], sides: Sequence[Sequence[int]]
) -> list[OperationView]:
    """Return each side's first operation, or [] if that is missing or unfinished on some side."""
    firsts = []
    for side in sides:
        on_side = [operation for operation in operations if operation.coordinator in side]
        if not on_side or on_side[0].outcome is None:
            return []
        firsts.append(on_side[0])
    return firsts


def _are_conflicting_reads(operations: Sequence[OperationView]) -> bool:
    if OPERATIONS[operations[0].kind].writes:
        return False
    have_succeeded = all(operation.outcome == "success" for operation in operations)
    return have_succeeded and len({operation.value for operation in operations}) > 1


def _describe_requests(operations: Sequence[OperationView]) -> str:
    """Describe the same request on each side of a partition, without a full stop."""
    first = operations[0]
    kind = OPERATIONS[first.kind]
    all_ = "both" if len(operations) == 2 else f"all {number_word(len(operations))}"
    text = f"Clients on {all_} sides {_verb(first)} {quote_names(first.key)}"
    if kind.stores and kind.needs_key:
        new_values = [f"to {quote_names(operation.value)}" for operation in operations]
        text += f", {join_words(new_values)}"
    return text


def _describe_outcomes(operations: Sequence[OperationView]) -> str:
    """Describe the outcomes of one request on each side of a partition, without a full stop."""
    kind = OPERATIONS[operations[0].kind]
    is_pair = len(operations) == 2
    successes = sum(operation.outcome == "success" for operation in operations)
    if successes < len(operations):
        if successes:
            subject = f"Only {number_word(successes)}"
        else:
            subject = "Neither" if is_pair else "None"
        if not kind.writes:
            return f"{subject} {'get' if successes > 1 else 'gets'} an answer"
        return f"{subject} {'succeed' if successes > 1 else 'succeeds'}"

    subject = "Both" if is_pair else f"All {number_word(len(operations))}"
    if kind.writes:
        return f"{subject} are told that it is {'done' if kind.deletes else 'saved'}"
    values = list(dict.fromkeys(quote_names(operation.value) for operation in operations))
    if len(values) == 1:
        return f"{subject} get {values[0]}"
    if is_pair:
        return f"One gets {values[0]}, the other {values[1]}"
    return f"They get {join_words(values)}"
