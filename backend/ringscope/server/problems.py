"""Exceptions that are sent to the client as a `Problem`, the error format of RFC 9457."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Literal

from msgspec import UNSET

from ringscope.server.wire.common import Problem

#: The last part of `Problem.type`, which lets programs distinguish errors. The messages may change
#: between releases, but these names do not.
ProblemKind = Literal[
    "broken-run",
    "busy",
    "classes-full",
    "disconnected",
    "disk-full",
    "ended",
    "internal-error",
    "invalid-action",
    "invalid-lesson",
    "invalid-logs",
    "invalid-scenario",
    "invalid-value",
    "log-replay",
    "malformed-request",
    "needs-branch",
    "no-code",
    "not-computable",
    "not-done",
    "not-loaded",
    "not-yours",
    "nothing-to-undo",
    "outdated",
    "runs-full",
    "shipped-scenario",
    "too-large",
    "unknown-grading",
    "unknown-lecture",
    "unknown-lesson",
    "unknown-log",
    "unknown-plot",
    "unknown-run",
    "unknown-scenario",
    "unknown-search",
]

_TYPE_PREFIX = "urn:problem-type:ringscope:"


class ProblemError(Exception):
    """Aborts a request. The client receives the attribute `problem` as the error response."""

    def __init__(
        self,
        status: int,
        title: str,
        detail: str,
        kind: ProblemKind | None = None,
        line: int | None = None,
    ) -> None:
        super().__init__(detail)
        # Without a kind, the HTTP status alone describes the error (RFC 9457, 4.2.1).
        name = f"{_TYPE_PREFIX}{kind}" if kind else "about:blank"
        self.problem = Problem(title, status, detail, name, line or UNSET)


def problem_error(problem: Problem) -> ProblemError:
    """Wrap an existing `Problem` in an exception."""
    error = ProblemError(problem.status, problem.title, problem.detail)
    error.problem = problem
    return error


def internal_error(detail: str) -> ProblemError:
    """Return a 500 error, for a bug in the server itself."""
    return ProblemError(500, "Internal error", detail, "internal-error")


def bad_request(detail: str) -> ProblemError:
    """Return a 400 error, for a request that does not match the OpenAPI document."""
    return ProblemError(400, "Bad request", sentence(detail), "malformed-request")


def invalid(
    detail: str, kind: ProblemKind = "invalid-value", line: int | None = None
) -> ProblemError:
    """Return a 422 error, for a well-formed request whose values are not acceptable."""
    return ProblemError(422, "Not possible", sentence(detail), kind, line)


@contextmanager
def as_invalid(error_type: type[Exception], kind: ProblemKind = "invalid-value") -> Iterator[None]:
    """Turn an `error_type` that leaves the `with` block into a 422 error with the same message."""
    try:
        yield
    except error_type as error:
        raise invalid(str(error), kind) from None


def no_code() -> ProblemError:
    """Return a 422 error, for a client that sent Python code instead of a scenario or a log."""
    return invalid(
        "the server never accepts code as text or as an upload; run your node on your own "
        "machine, as in `ringscope serve store.py`",
        "no-code",
    )


def unauthorized(detail: str, kind: ProblemKind | None = None) -> ProblemError:
    """Return a 401 error, for a request that needs the server's token."""
    return ProblemError(401, "Unauthorized", sentence(detail), kind)


def not_found(detail: str, kind: ProblemKind) -> ProblemError:
    """Return a 404 error, for a request about something that does not exist."""
    return ProblemError(404, "Not found", sentence(detail), kind)


def conflict(detail: str, kind: ProblemKind) -> ProblemError:
    """Return a 409 error, for a request that the current state does not allow."""
    return ProblemError(409, "Not now", sentence(detail), kind)


def too_many(detail: str, kind: ProblemKind = "busy") -> ProblemError:
    """Return a 429 error, for a request that exceeds a limit.

    The kind `busy` means that the same request may succeed later.
    """
    return ProblemError(429, "Too many", sentence(detail), kind)


def sentence(text: str) -> str:
    """Return `text` as a sentence, with a capital first letter and final punctuation.

    A file name at the start, such as `read.conf`, is not capitalised.
    """
    text = text.strip() or "no reason was given"
    first = text[0] if "." in text.split()[0][:-1] else text[0].upper()
    return first + text[1:] + ("" if text[-1] in ".!?" else ".")


#: The response to a request that caused an unexpected exception.
INTERNAL_ERROR = internal_error(
    "The server had an internal error. See the server's log for details."
).problem
