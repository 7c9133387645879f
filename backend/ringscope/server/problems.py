"""Errors for clients: exceptions that are answered as a `Problem` (RFC 9457)."""

from typing import Literal

from msgspec import UNSET

from ringscope.server.wire import Problem

#: What programs can tell problems apart by, as the end of `Problem.type`.  Sentences may change,
#: these names do not.
ProblemKind = Literal[
    "broken-run",
    "busy",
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
    "no-code",
    "not-computable",
    "not-done",
    "not-yours",
    "nothing-to-undo",
    "outdated",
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

_TYPE = "urn:problem-type:ringscope:"


class ProblemError(Exception):
    """Ends a request; `problem` is its answer."""

    def __init__(
        self,
        status: int,
        title: str,
        detail: str,
        kind: ProblemKind | None = None,
        line: int | None = None,
    ) -> None:
        super().__init__(detail)
        # Without a kind it is one of HTTP's own errors, which its status says (RFC 9457, 4.2.1).
        name = f"{_TYPE}{kind}" if kind else "about:blank"
        self.problem = Problem(title, status, detail, name, line or UNSET)


def problem_error(problem: Problem) -> ProblemError:
    """Return an exception with this problem."""
    error = ProblemError(problem.status, problem.title, problem.detail)
    error.problem = problem
    return error


def internal_error(detail: str) -> ProblemError:
    """Return the error for a mistake of the server itself."""
    return ProblemError(500, "Internal error", detail, "internal-error")


def bad_request(detail: str) -> ProblemError:
    """Return the error for a request that does not follow the OpenAPI document."""
    return ProblemError(400, "Bad request", sentence(detail), "malformed-request")


def invalid(
    detail: str, kind: ProblemKind = "invalid-value", line: int | None = None
) -> ProblemError:
    """Return the error for a well-formed request that is impossible."""
    return ProblemError(422, "Not possible", sentence(detail), kind, line)


def no_code() -> ProblemError:
    """Return the error for Python in place of a scenario or a log."""
    return invalid(
        "a server never takes code from a text or an upload; play a node on your own machine, "
        "as in `ringscope serve store.py`",
        "no-code",
    )


def unauthorized(detail: str, kind: ProblemKind | None = None) -> ProblemError:
    """Return the error for a request that needs the server's token."""
    return ProblemError(401, "Unauthorized", sentence(detail), kind)


def not_found(detail: str, kind: ProblemKind) -> ProblemError:
    """Return the error for a request about something that does not exist."""
    return ProblemError(404, "Not found", sentence(detail), kind)


def conflict(detail: str, kind: ProblemKind) -> ProblemError:
    """Return the error for a request that the current state does not allow."""
    return ProblemError(409, "Not now", sentence(detail), kind)


def too_many(detail: str, kind: ProblemKind = "busy") -> ProblemError:
    """Return the error for a request beyond a limit, which may succeed later if it is `busy`."""
    return ProblemError(429, "Too many", sentence(detail), kind)


def sentence(text: str) -> str:
    """Return `text` with a capital, unless it begins with a file name, and a full stop."""
    text = text.strip() or "no reason was given"
    first = text[0] if "." in text.split()[0][:-1] else text[0].upper()
    return first + text[1:] + ("" if text[-1] in ".!?" else ".")


#: The answer to a request that caused an unexpected exception.
INTERNAL_ERROR = internal_error("The server made a mistake; its log says more.").problem
