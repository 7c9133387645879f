"""The table of commands: functions that clients can call over REST and Socket.IO.

    @rest("POST /api/runs/<run>/step")
    def step(server: Services, run: RunId, ticks: Ticks = 1) -> RunInfo:
        "Advance a run and pause it."

Everything else follows from this declaration: the routes (`web.rest`), the events
(`web.socket_api`), how arguments are parsed and checked, the OpenAPI document (`web.openapi`) with
the docstring as description, and the types of the page (`web.typescript`).
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import Any, NamedTuple, TypeVar, get_origin

import msgspec

from ringscope.server.access import Caller, OpenTo
from ringscope.server.arguments import arguments_of, call, return_type_of
from ringscope.server.commands.uploads import Upload
from ringscope.server.problems import unauthorized
from ringscope.server.services import Services

F = TypeVar("F", bound=Callable[..., Any])


class Command(NamedTuple):
    """A function that clients can call. `open_to`: who may without the server's token."""

    function: Callable[..., Any]
    open_to: OpenTo

    @property
    def arguments(self) -> type[msgspec.Struct]:
        """The type of its arguments."""
        return arguments_of(self.function)

    @property
    def return_type(self) -> Any:
        """The type of the answer.

        A function that returns encoded JSON is annotated with `Annotated[bytes, Type]`. An answer
        in pieces is text.
        """
        annotated = return_type_of(self.function)
        if get_origin(annotated) is Iterator:
            return str
        return getattr(annotated, "__metadata__", (annotated,))[0]


class Route(NamedTuple):
    """A method and path of REST, and its command; see `rest` for the fields."""

    command: Command
    method: str
    path: str
    status: int
    location: str
    media: str
    upload: Upload | None
    given: Mapping[str, str]
    idles: bool

    @property
    def in_path(self) -> set[str]:
        """The arguments in the path."""
        return {part[1:-1] for part in self.path.split("/") if part.startswith("<")}

    @property
    def in_query(self) -> set[str]:
        """The arguments in the query."""
        if self.upload is not None:
            return self._others if self.upload.query is None else set(self.upload.query)
        return self._others if self.method == "GET" else set()

    @property
    def in_body(self) -> set[str]:
        """The arguments in the JSON body."""
        takes = self.upload is None and self.method in ("POST", "PATCH")
        return self._others if takes else set()

    @property
    def _others(self) -> set[str]:
        names = {field.encode_name for field in msgspec.structs.fields(self.command.arguments)}
        return names - self.in_path - self.given.keys()


ROUTES: list[Route] = []
EVENTS: dict[str, Command] = {}


def rest(
    address: str,
    *,
    status: int = 200,
    location: str = "",
    media: str = "application/json",
    upload: Upload | None = None,
    given: Mapping[str, str] | None = None,
    open_to: OpenTo = "nobody",
    idles: bool = False,
) -> Callable[[F], F]:
    """Make a function a command of REST. address: method and path, with arguments in <>.

    status: of a successful answer; 202 becomes 200 once the job has ended.
    location: path of what the command created, with fields of the answer in {}.
    media: type of an answer that is not JSON.
    upload: how arguments are read from files.
    given: arguments that follow from the path.
    open_to: who may call it without the token; a GET is open to anyone.
    idles: it waits without working, so it does not count among the commands of a client.
    """
    method, path = address.split()

    def register(function: F) -> F:
        command = Command(function, "anyone" if method == "GET" else open_to)
        ROUTES.append(
            Route(command, method, path, status, location, media, upload, given or {}, idles)
        )
        return function

    return register


def event(name: str, *, open_to: OpenTo = "nobody") -> Callable[[F], F]:
    """Make a function a command of Socket.IO, for events called `name`.

    open_to: who may call it without the token.
    """

    def register(function: F) -> F:
        EVENTS[name] = Command(function, open_to)
        return function

    return register


def execute(command: Command, arguments: msgspec.Struct, server: Services, caller: Caller) -> Any:
    """Call a command for `caller`; raises `ProblemError` if it needs the token."""
    caller.check(command.open_to)
    if command.open_to == "owner" and not caller.trusted:
        _check_owner(arguments, server, caller)
    return call(command.function, replace(server, caller=caller), arguments)


def _check_owner(arguments: Any, server: Services, caller: Caller) -> None:
    """Raise `ProblemError` if the argument `run` or `grading` names what belongs to another."""
    if hasattr(arguments, "run"):
        run = server.storage.run(arguments.run)
        owner = run.owner if run else None
    else:
        owner = server.storage.logs.owner(arguments.grading)
    if owner not in (None, caller.key):  # the command itself says that something does not exist
        raise unauthorized("this belongs to someone else, so a change needs the token", "not-yours")
