"""Stores the files of lessons under codes, which make short addresses."""

from ringscope.server.ids import new_code
from ringscope.server.problems import too_many
from ringscope.server.storage.database import Database


class SharedLessons:
    """The shared lessons in `database`. None makes room for another: its address may be printed."""

    def __init__(self, database: Database) -> None:
        self._database = database

    def save(self, name: str, text: str, max_lessons: int) -> str:
        """Store a file and return its code, the same for the same file; raises `ProblemError`."""
        same = "SELECT code FROM lessons WHERE name = ? AND text = ?"
        if known := self._database.value(same, name, text):
            return str(known)
        if len(self.names()) >= max_lessons:
            raise too_many(f"{max_lessons} lessons are shared, which is the most; delete one first")
        code = new_code(self.find)
        self._database.write("INSERT INTO lessons VALUES (?, ?, ?)", code, name, text)
        return code

    def names(self) -> dict[str, str]:
        """Return the names of all files by code, oldest first."""
        return dict(self._database.rows("SELECT code, name FROM lessons ORDER BY rowid"))

    def find(self, code: str) -> tuple[str, str] | None:
        """Return text and name of a file, None if it does not exist."""
        rows = self._database.rows("SELECT text, name FROM lessons WHERE code = ?", code.lower())
        return rows[0] if rows else None

    def delete(self, code: str) -> bool:
        """Delete a file; return whether it existed."""
        return self._database.write("DELETE FROM lessons WHERE code = ?", code.lower()) > 0
