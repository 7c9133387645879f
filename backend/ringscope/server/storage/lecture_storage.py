"""Store lectures and their votes."""

from collections import Counter

import msgspec

from ringscope.analysis.lessons.forms import QuizQuestion
from ringscope.server.storage.database import Database


class StoredPoll(msgspec.Struct):
    """A question that was shown in a lecture, and the index of its scene in the lesson.

    Once the answer is `revealed`, no more votes are accepted.
    """

    scene: int
    question: QuizQuestion
    revealed: bool = False


class StoredLecture(msgspec.Struct):
    """A live lecture, in which students answer questions on their phones, without its votes.

    Attributes:
        code: The short code with which students join.
        shown: The index in `polls` of the question that the phones show, or None.
        over: Whether the presenter has reached the end.
        version: Incremented at each change, so that phones can detect changes.
    """

    code: str
    title: str
    polls: list[StoredPoll] = []
    shown: int | None = None
    over: bool = False
    version: int = 0


class LectureStorage:
    """Reads and writes lectures and their votes in the database."""

    def __init__(self, database: Database) -> None:
        self._database = database

    def save(self, lecture: StoredLecture, max_lectures: int) -> None:
        """Insert or update a lecture.

        Lectures without votes are deleted, unless they are among the newest `max_lectures`.
        """
        with self._database.transaction():
            self._database.write(
                "INSERT INTO lectures (code, lecture) VALUES (?, ?) "
                "ON CONFLICT (code) DO UPDATE SET lecture = excluded.lecture",
                lecture.code,
                msgspec.json.encode(lecture),
            )
            self._database.write(
                "DELETE FROM lectures WHERE number <= (SELECT max(number) FROM lectures) - ? "
                "AND NOT EXISTS (SELECT 1 FROM votes WHERE votes.lecture = lectures.code)",
                max_lectures,
            )

    def find(self, code: str) -> StoredLecture | None:
        """Return the lecture with this code, ignoring case, or None if there is none."""
        found = self._database.value("SELECT lecture FROM lectures WHERE code = ?", code.lower())
        if found is None:
            return None
        with self._database.decoding(f"the lecture {code.lower()}"):
            return msgspec.json.decode(found, type=StoredLecture)

    def save_vote(self, code: str, phone: str, poll: int, choice: int) -> None:
        """Store a vote, replacing the phone's earlier vote on the same question.

        The write is not flushed to disk, so that a whole class can vote without waiting.
        """
        with self._database.transaction(durable=False):
            change = "INSERT OR REPLACE INTO votes VALUES (?, ?, ?, ?)"
            self._database.write(change, code, phone, poll, choice)

    def votes_of(self, code: str, phone: str) -> dict[int, int]:
        """Return the votes of one phone, as a mapping from question index to choice index."""
        query = "SELECT poll, choice FROM votes WHERE lecture = ? AND phone = ?"
        return dict(self._database.rows(query, code, phone))

    def voters(self, code: str) -> int:
        """Return the number of phones that have voted in the lecture with this code."""
        query = "SELECT count(DISTINCT phone) FROM votes WHERE lecture = ?"
        return int(self._database.value(query, code))

    def tally(self, code: str) -> Counter[tuple[int, int]]:
        """Return the number of votes for each (question index, choice index) pair."""
        query = "SELECT poll, choice, count(*) FROM votes WHERE lecture = ? GROUP BY poll, choice"
        return Counter({(poll, choice): n for poll, choice, n in self._database.rows(query, code)})
