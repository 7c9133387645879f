"""Generate ids and timestamps for the objects that the server stores."""

import secrets
from collections.abc import Callable
from datetime import UTC, datetime

#: Letters and digits, without those that look alike.
_CHARACTERS = "23456789abcdefghjkmnpqrstvwxyz"


def new_id(length: int = 8) -> str:
    """Return a new random id, which is hard to guess."""
    return "".join(secrets.choice(_CHARACTERS) for _ in range(length))


def new_code(is_taken: Callable[[str], object]) -> str:
    """Return an unused random id that is short enough for students to copy from a slide."""
    while is_taken(code := new_id(5)):
        pass
    return code


def now() -> str:
    """Return the current date and time in UTC, as ISO 8601."""
    return datetime.now(UTC).isoformat(timespec="seconds")
