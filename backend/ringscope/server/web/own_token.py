"""Keep the token that a server makes for its own user, if that user has set none.

It is needed only where the server cannot tell who has opened a connection, as with WSL.
"""

import secrets
from contextlib import suppress
from pathlib import Path

from ringscope.support.system.files import is_private

#: The name of the token's file in the instance folder.
TOKEN_FILE = "ringscope.token"
_TOKEN_BYTES = 16


def load_own_token(folder: Path) -> str:
    """Return the token in `folder`. If there is none that only this user can read, make one.

    If the new token cannot be stored, as on a full disk, it lasts only until the server stops.
    """
    file = folder / TOKEN_FILE
    with suppress(OSError, ValueError):
        stored = bytes.fromhex(file.read_text("ascii"))
        if len(stored) == _TOKEN_BYTES and is_private(file):
            return stored.hex()
    token = secrets.token_hex(_TOKEN_BYTES)
    with suppress(OSError):
        file.unlink(missing_ok=True)
        file.touch(0o600, exist_ok=False)
        file.write_text(f"{token}\n", "ascii")
    return token
