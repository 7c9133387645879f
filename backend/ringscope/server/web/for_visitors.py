"""Take source lines and local paths out of what the server sends to clients that are not staff.

This is done where data leaves, in `rest` and `socket_api`, so that no command can forget it.
"""

import gzip
import re
from collections.abc import Iterator
from typing import Any

import msgspec
from werkzeug.datastructures import Headers

from ringscope.server.commands.table import Route
from ringscope.server.storage.log_storage import GzippedGrading
from ringscope.support.private_code import hide_code, hide_code_in_file, hide_code_in_json

_NOTE_HEADER = "Ringscope-Note"
#: The responses of these paths must arrive unchanged. Their errors are treated like all others.
_UNCHANGED = re.compile(
    # These texts were written for the reader, or come from the client itself.
    r"/api(/(exercises|faults|recognize|scenarios|scenarios/<name>|words))?"
    r"|/api/(lectures|lessons|shared-lessons).*|/api/logs/.*"
    # The files of a run are exports, which have code only if staff ask for it.
    r"|/api/runs/<run>/\w+\.\w+"
)


def hide_in_response(route: Route, answer: Any) -> Any:
    """Return the result of the command of `route`, as a visitor gets it."""
    if _UNCHANGED.fullmatch(route.path):
        return answer
    if isinstance(answer, GzippedGrading):
        content = gzip.decompress(answer.content)
        hidden = hide_code_in_json(content)
        return answer if hidden == content else hidden
    if isinstance(answer, Iterator):
        return _hide_in_stream(answer, route.media)
    if isinstance(answer, str):
        answer = answer.encode()
    if isinstance(answer, bytes):
        return hide_code_in_file(answer, route.media)
    return hide_in_message(answer)


def hide_in_message(payload: object) -> object:
    """Return a value that is about to be encoded as JSON, as a visitor gets it."""
    encoded = msgspec.json.encode(payload)
    hidden = hide_code_in_json(encoded)
    return payload if hidden is encoded else msgspec.Raw(hidden)


def hide_in_notes(headers: Headers) -> None:
    """Change the notes in the `headers` of a response to what a visitor gets."""
    notes = headers.getlist(_NOTE_HEADER)
    if notes:
        headers.setlist(_NOTE_HEADER, [hide_code(note).replace("…", "...") for note in notes])


def _hide_in_stream(pieces: Iterator[bytes], media_type: str) -> Iterator[bytes]:
    """Each piece must be a whole file, or whole lines of JSON."""
    try:
        for piece in pieces:
            yield hide_code_in_file(piece, media_type)
    finally:
        if close := getattr(pieces, "close", None):
            close()
