"""The command `GET /api`, which lists all endpoints so that the API can be explored with `curl`."""

from collections.abc import Mapping, Sequence
from typing import Annotated

import msgspec

from ringscope.server.commands.table import ROUTES, Route, rest
from ringscope.server.services import Services

_EXAMPLES = {
    "Upload a scenario": "curl -F file=@mine.conf $api/scenarios",
    "Upload it under another name": "curl -F file=@mine.conf -F name=other $api/scenarios",
    "Grade stored scenarios, and read `verdict`": "curl -d scenario=mine,other $api/grade",
    "Grade a file, for CI": "curl -F file=@mine.conf -F seeds=1-5 $api/grade/junit.xml",
    "Grade the course's seven scenarios": "curl -X POST $api/grade",
    "Grade a log": "curl -F log=@dbg.log -F conf=read $api/grade-log",
    "Start a run, shown at /runs/{id}": "curl -d scenario=mine -d seed=7 $api/runs",
    "Crash a peer": """curl --json '{"line": "FAIL 3"}' $api/runs/{run}/actions""",
}


class RequestInfo(msgspec.Struct, frozen=True):
    """A summary of one REST endpoint.

    Attributes:
        request: The HTTP method and the path.
        does: What the endpoint does, in one sentence.
        fields: The names of its query and body fields, separated by commas.
    """

    request: str
    does: str
    fields: str


class ApiIndex(msgspec.Struct, frozen=True):
    """An overview of the REST API.

    `examples` maps a purpose to a shell command, in which `$api` stands for the URL of this
    overview.
    """

    about: str
    examples: Mapping[str, str]
    requests: Sequence[RequestInfo]


@rest("GET /api")
def list_requests(server: Services) -> Annotated[bytes, ApiIndex]:
    """List all endpoints of the REST API, with example commands."""
    about = (
        "In the examples, $api stands for this address. You can pass a scenario by name (in "
        "`scenario`), as text (in `text` or as the body) or as a file (in `file`). "
        "/openapi/openapi.json describes all types."
    )
    index = ApiIndex(about, _EXAMPLES, list(map(_request_info, ROUTES)))
    return msgspec.json.format(msgspec.json.encode(index)) + b"\n"


def _request_info(route: Route) -> RequestInfo:
    upload = route.upload
    files = (upload.files, *upload.optional, *upload.texts) if upload else ()
    names = route.command.arguments.__struct_encode_fields__
    fields = [*files, *(name for name in names if name in route.in_query | route.in_body)]
    path = route.path.replace("<", "{").replace(">", "}")
    does = (route.command.function.__doc__ or "").partition("\n")[0]
    return RequestInfo(f"{route.method} {path}", does, ", ".join(dict.fromkeys(fields)))
