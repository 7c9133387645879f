"""Live quizzes in lectures: a presenter shows questions, and students vote on their phones.

Phones use long polling: each request waits until the lecture changes. This works through proxies,
needs no library on the phone, and still works after the screen was locked.
"""

from collections import defaultdict
from collections.abc import Sequence
from threading import Condition

import msgspec

from ringscope.analysis.lessons.forms import QuizQuestion
from ringscope.server.ids import new_code
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import conflict, invalid, not_found
from ringscope.server.runtime import Runtime
from ringscope.server.storage.lecture_storage import LectureStorage, StoredLecture, StoredPoll

#: How long a request waits for a change. Some proxies close a request after 30 seconds.
_WAIT_SECONDS = 25.0
#: A phone that has sent no request for this long is considered to have left.
_ABSENT_SECONDS = _WAIT_SECONDS + 15


class Poll(msgspec.Struct, frozen=True):
    """A multiple-choice question of a lecture.

    Attributes:
        number: The index of the question in the lecture, from 0.
        ask: The text of the question.
        right: The index of the correct choice, or null until the answer is revealed.
    """

    number: int
    ask: str
    choices: Sequence[str]
    right: int | None


class PollResult(msgspec.Struct, frozen=True):
    """The number of votes for each choice of a question.

    `scene` is the index of the scene in the lesson that asks the question.
    """

    scene: int
    poll: Poll
    votes: Sequence[int]


class Lecture(msgspec.Struct, frozen=True):
    """A lecture as its presenter sees it.

    Attributes:
        phones: The number of phones that follow the lecture.
        shown: The index of the question that the phones show, or null if they show none.
    """

    code: str
    title: str
    phones: int
    shown: int | None
    results: Sequence[PollResult]


class Ballot(msgspec.Struct, frozen=True):
    """A lecture as one phone sees it.

    Attributes:
        version: A number that increases whenever the presenter changes the lecture.
        poll: The current question, or null if none is shown.
        choice: This phone's vote on the current question, or null if it has not voted.
        because: The explanation of this phone's choice, or of the correct one if it has not voted.
            It is empty until the answer is revealed.
        score: How many of the revealed questions this phone answered correctly.
        revealed: The number of questions whose answers have been revealed.
        over: Whether the presenter has reached the end of the lecture.
    """

    title: str
    version: int
    poll: Poll | None
    choice: int | None
    because: str
    score: int
    revealed: int
    over: bool


class Lectures:
    """Opens lectures and counts their votes.

    A lecture is identified by a short code. Methods raise `ProblemError` for an unknown code.
    """

    def __init__(self, storage: LectureStorage, limits: ServerLimits, runtime: Runtime) -> None:
        self._storage = storage
        self._limits = limits
        self._runtime = runtime
        self._changed: defaultdict[str, Condition] = defaultdict(Condition)  # by lecture code
        # For each lecture code, the time of each phone's last request.
        self._seen: defaultdict[str, dict[str, float]] = defaultdict(dict)

    def open(self, title: str) -> Lecture:
        """Open a new lecture."""
        lecture = StoredLecture(new_code(self._storage.find), title)
        self._storage.save(lecture, self._limits.lectures)
        return self.read(lecture.code)

    def read(self, code: str) -> Lecture:
        """Return a lecture with all votes so far."""
        lecture = self._find(code)
        tally = self._storage.tally(lecture.code)
        results = [
            PollResult(
                stored.scene, poll, [tally[poll.number, i] for i in range(len(poll.choices))]
            )
            for stored, poll in zip(lecture.polls, _public_polls(lecture), strict=True)
        ]
        phones = len(self._seen[lecture.code])
        return Lecture(lecture.code, lecture.title, phones, lecture.shown, results)

    def show(self, code: str, poll: StoredPoll | None, over: bool, title: str) -> Lecture:
        """Show a question on the phones, and wake up their waiting requests.

        Args:
            poll: The question, or None to hide the current one. A question whose answer has been
                revealed stays visible.
            over: Whether the lecture has ended.
            title: A new title, or an empty string to keep the current title.
        """
        lecture = self._find(code)
        if poll is not None:
            lecture.shown = self._find_or_add_poll(lecture, poll.scene, poll.question)
            lecture.polls[lecture.shown].revealed |= poll.revealed
        elif lecture.shown is not None and not lecture.polls[lecture.shown].revealed:
            lecture.shown = None
        lecture.over = over
        lecture.title = title or lecture.title
        if lecture != self._find(code):
            lecture.version += 1
            with self._changed[lecture.code]:
                self._storage.save(lecture, self._limits.lectures)
                self._changed[lecture.code].notify_all()
        return self.read(code)

    def ballot(self, code: str, phone: str, known: int | None = None) -> Ballot:
        """Return the current quiz question of the lecture `code`, with `phone`'s vote and score.

        If the lecture is still at version `known`, wait up to 25 seconds for a change first.
        """
        code = self._find(code).code
        seen = self._seen[code]
        if phone in seen or (phone and len(seen) < self._limits.phones):
            seen[phone] = self._runtime.now()
        with self._changed[code]:
            self._changed[code].wait_for(lambda: self._find(code).version != known, _WAIT_SECONDS)
        return _ballot(self._find(code), self._storage.votes_of(code, phone))

    def vote(self, code: str, phone: str, poll: int, choice: int) -> Ballot:
        """Record the vote of `phone`, replacing its earlier vote on the same question.

        Raises `ProblemError` if the question is closed, the choice does not exist, or too many
        phones have voted.
        """
        lecture = self._find(code)
        max_phones = self._limits.phones
        if poll != lecture.shown or lecture.polls[poll].revealed:
            raise conflict("this question is closed, so the answer was not counted", "ended")
        if choice >= (choices := len(lecture.polls[poll].question.choices)):
            raise invalid(f"the choice must be between 0 and {choices - 1}, not {choice}")
        is_new = not self._storage.votes_of(lecture.code, phone)
        if is_new and self._storage.voters(lecture.code) >= max_phones:
            raise invalid(
                f"{max_phones} phones have already voted, which is this server's limit", "too-large"
            )
        self._storage.save_vote(lecture.code, phone, poll, choice)
        return self.ballot(code, phone)

    def cleanup(self) -> None:
        """Stop counting the phones that have not sent a request recently."""
        since = self._runtime.now() - _ABSENT_SECONDS
        for code, seen in list(self._seen.items()):
            self._seen[code] = {phone: time for phone, time in list(seen.items()) if time > since}

    def _find(self, code: str) -> StoredLecture:
        if (lecture := self._storage.find(code)) is None:
            detail = (
                f"there is no lecture {code[:64]!r}; check that the address matches the one on "
                "the lecturer's screen"
            )
            raise not_found(detail, "unknown-lecture")
        return lecture

    def _find_or_add_poll(self, lecture: StoredLecture, scene: int, question: QuizQuestion) -> int:
        for number, poll in enumerate(lecture.polls):
            if (poll.scene, poll.question) == (scene, question):
                return number
        if sum(choice.right for choice in question.choices) != 1:
            raise invalid("exactly one choice of a question must be right")
        if len(lecture.polls) >= self._limits.polls:
            raise invalid(f"a lecture can have at most {self._limits.polls} questions", "too-large")
        lecture.polls.append(StoredPoll(scene, question))
        return len(lecture.polls) - 1


def _public_polls(lecture: StoredLecture) -> list[Poll]:
    """Return the questions for clients, with the correct choice only where it has been revealed."""
    polls = []
    for number, stored in enumerate(lecture.polls):
        choices = stored.question.choices
        right = [choice.right for choice in choices].index(True) if stored.revealed else None
        polls.append(Poll(number, stored.question.ask, [choice.text for choice in choices], right))
    return polls


def _ballot(lecture: StoredLecture, votes: dict[int, int]) -> Ballot:
    polls = _public_polls(lecture)
    poll = None if lecture.shown is None else polls[lecture.shown]
    because = ""
    if poll and poll.right is not None:
        choices = lecture.polls[poll.number].question.choices
        because = choices[votes.get(poll.number, poll.right)].because
    hits = [votes.get(asked.number) == asked.right for asked in polls if asked.right is not None]
    choice = votes.get(poll.number) if poll else None
    return Ballot(
        lecture.title, lecture.version, poll, choice, because, sum(hits), len(hits), lecture.over
    )
