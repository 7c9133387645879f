"""Register functions as commands that clients can call over REST and Socket.IO.

To add a command, decorate a function:

    @rest("POST /api/runs/<run>/step")
    def step(server: Services, run: RunId, ticks: Ticks = 1) -> RunInfo:
        "Advance a run and pause it."

Everything else is generated from this declaration: the route (`web.rest`) or event handler
(`web.socket_api`), the validation of arguments, the OpenAPI document (`web.openapi`), and the
TypeScript types (`web.typescript`). The docstring becomes the description in OpenAPI.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import Any, NamedTuple, get_origin

import msgspec

from ringscope.server.access import Caller, OpenTo
from ringscope.server.arguments import arguments_of, call, return_type_of
from ringscope.server.commands.uploads import Upload
from ringscope.server.problems import unauthorized
from ringscope.server.services import Services


class Command(NamedTuple):
    """A function that clients can call. `open_to` says who may call it without the token."""

    function: Callable[..., Any]
    open_to: OpenTo

    @property
    def arguments(self) -> type[msgspec.Struct]:
        """The struct type that has a field for each argument that a client can pass."""
        return arguments_of(self.function)

    @property
    def return_type(self) -> Any:
        """The type of the response, as clients see it.

        This is usually the function's return type, with two exceptions:

        - `Annotated[bytes, T]`, which stands for already encoded JSON, gives `T`.
        - `Iterator[...]`, which stands for a streamed file, gives `str`.
        """
        annotated = return_type_of(self.function)
        if get_origin(annotated) is Iterator:
            return str
        return getattr(annotated, "__metadata__", (annotated,))[0]


class Route(NamedTuple):
    """A REST endpoint and the command that handles it. The fields are described in `rest`."""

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
        """The names of the arguments that are read from the URL path."""
        return {part[1:-1] for part in self.path.split("/") if part.startswith("<")}

    @property
    def in_query(self) -> set[str]:
        """The names of the arguments that may be given in the query string."""
        if self.upload is not None:
            return self._others if self.upload.query is None else set(self.upload.query)
        return self._others if self.method == "GET" else set()

    @property
    def in_body(self) -> set[str]:
        """The names of the arguments in the JSON body. It is empty for routes with an upload."""
        takes = self.upload is None and self.method in ("POST", "PATCH")
        return self._others if takes else set()

    @property
    def _others(self) -> set[str]:
        names = {field.encode_name for field in msgspec.structs.fields(self.command.arguments)}
        return names - self.in_path - self.given.keys()


ROUTES: list[Route] = []
EVENTS: dict[str, Command] = {}


def rest[F: Callable[..., Any]](
    address: str,
    *,
    status: int = 200,
    location: str = "",
    media: str = "application/json",
    upload: Upload | None = None,
    given: Mapping[str, str] | None = None,
    open_to: OpenTo = "nobody",
    idles: bool = False,
    forms: Mapping[str, tuple[str, str]] | None = None,
) -> Callable[[F], F]:
    """Return a decorator that registers a function as a REST command.

    Args:
        address: The method and the path, with arguments in angle brackets: "GET /api/runs/<run>".
        status: The HTTP status on success. 202 is replaced by 200 if the job has already ended.
        location: The path of the created resource, as a format string for the response.
        media: The media type of the response.
        upload: How to read arguments from uploaded files.
        given: Fixed argument values for this route, such as the format of a report.
        open_to: Who may call the command without the token. A GET is always open to anyone.
        idles: Whether the command mostly waits, as in long polling. It then does not count towards
            the client's limit of unanswered commands.
        forms: Maps report formats to a file name and a media type. Each format gets a route, whose
            path ends with the file name. The command receives the format as its argument `form`.
    """
    method, path = address.split()

    def register(function: F) -> F:
        command = Command(function, "anyone" if method == "GET" else open_to)
        route = Route(command, method, path, status, location, media, upload, given or {}, idles)
        if forms is None:
            ROUTES.append(route)
            return function
        for form, (file, media_type) in forms.items():
            file_path = f"{path}/{file}"
            ROUTES.append(route._replace(path=file_path, media=media_type, given={"form": form}))
        return function

    return register


def event[F: Callable[..., Any]](name: str, *, open_to: OpenTo = "nobody") -> Callable[[F], F]:
    """Return a decorator that registers a function as the handler of a Socket.IO event.

    `open_to` says who may send the event without the token.
    """

    def register(function: F) -> F:
        EVENTS[name] = Command(function, open_to)
        return function

    return register


def execute(command: Command, arguments: msgspec.Struct, server: Services, caller: Caller) -> Any:
    """Check that `caller` may call the command, then call it and return its result.

    Raises `ProblemError` if the caller is not authorised.
    """
    caller.check(command.open_to)
    if command.open_to == "owner" and not caller.trusted:
        _check_owner(arguments, server, caller)
    return call(command.function, replace(server, caller=caller), arguments)


def _check_owner(arguments: Any, server: Services, caller: Caller) -> None:
    if hasattr(arguments, "run"):
        run = server.storage.index.find(arguments.run)
        owner = run.owner if run else None
    else:
        owner = server.storage.logs.owner(arguments.grading)
    # If the object does not exist, the owner is None, and the command reports the error.
    if owner not in (None, caller.key):
        raise unauthorized(
            "you need the server's token to change something that belongs to another user",
            "not-yours",
        )
