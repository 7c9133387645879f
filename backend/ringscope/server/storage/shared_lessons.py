"""Store lesson files under short codes, so that they can be shared with a short URL."""

from ringscope.server.ids import new_code
from ringscope.server.problems import too_many
from ringscope.server.storage.database import Database


class SharedLessons:
    """Reads and writes shared lessons in the database.

    A lesson is never deleted automatically, because its URL may have been printed.
    """

    def __init__(self, database: Database) -> None:
        self._database = database

    def save(self, name: str, text: str, max_lessons: int) -> str:
        """Store a lesson file and return its short code. An identical lesson keeps its old code.

        Raises `ProblemError` if the lesson is new and `max_lessons` lessons are already stored.
        """
        same = "SELECT code FROM lessons WHERE name = ? AND text = ?"
        if known := self._database.value(same, name, text):
            return str(known)
        if len(self.names()) >= max_lessons:
            raise too_many(
                f"{max_lessons} lessons are already shared, which is this server's limit; delete "
                "one first"
            )
        code = new_code(self.find)
        self._database.write("INSERT INTO lessons VALUES (?, ?, ?)", code, name, text)
        return code

    def names(self) -> dict[str, str]:
        """Return a mapping from the code to the name of each lesson, oldest first."""
        return dict(self._database.rows("SELECT code, name FROM lessons ORDER BY rowid"))

    def find(self, code: str) -> tuple[str, str] | None:
        """Return the text and name of the lesson with this code, or None if there is none."""
        rows = self._database.rows("SELECT text, name FROM lessons WHERE code = ?", code.lower())
        return rows[0] if rows else None

    def delete(self, code: str) -> bool:
        """Delete the lesson with this code, and return whether it existed."""
        return self._database.write("DELETE FROM lessons WHERE code = ?", code.lower()) > 0
