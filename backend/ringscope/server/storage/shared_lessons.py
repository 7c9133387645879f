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

    def save(self, name: str, text: str, max_lessons: int, node: str | None = None) -> str:
        """Store a lesson file and return its short code. An identical lesson keeps its old code.

        `node` is the reference of the code that the lesson runs, if any.

        Raises `ProblemError` if the lesson is new and `max_lessons` lessons are already stored.
        """
        query = "SELECT code, node FROM lessons WHERE name = ? AND text = ?"
        for known, known_node in self._database.rows(query, name, text):
            if known_node != node:
                self._database.write("UPDATE lessons SET node = ? WHERE code = ?", node, known)
            return str(known)
        if len(self.names()) >= max_lessons:
            raise too_many(
                f"{max_lessons} lessons are already shared, which is this server's limit; delete "
                "one first"
            )
        code = new_code(self.find)
        self._database.write("INSERT INTO lessons VALUES (?, ?, ?, ?)", code, name, text, node)
        return code

    def names(self) -> dict[str, str]:
        """Return a mapping from the code to the name of each lesson, oldest first."""
        return dict(self._database.rows("SELECT code, name FROM lessons ORDER BY rowid"))

    def find(self, code: str) -> tuple[str, str] | None:
        """Return the text and name of the lesson with this code, or None if there is none."""
        rows = self._database.rows("SELECT text, name FROM lessons WHERE code = ?", code.lower())
        return (rows[0][0], rows[0][1]) if rows else None

    def find_node(self, code: str) -> str | None:
        """Return the reference of the node that a lesson was shared with, if it was stored."""
        query = "SELECT node FROM lessons WHERE code = ?"
        node: str | None = self._database.value(query, code.lower())
        return node

    def delete(self, code: str) -> bool:
        """Delete the lesson with this code, and return whether it existed."""
        return self._database.write("DELETE FROM lessons WHERE code = ?", code.lower()) > 0
