"""The command `GET /api`, which lists all endpoints so that the API can be explored with `curl`."""

from collections.abc import Mapping, Sequence
from typing import Annotated

import msgspec
from flask import request

from ringscope.server.commands.table import Route, rest
from ringscope.server.services import Services

_EXAMPLES = {
    "Upload a scenario": "curl -F file=@mine.conf $api/scenarios",
    "Upload it under another name": "curl -F file=@mine.conf -F name=other $api/scenarios",
    "List the scenarios": "curl $api/scenarios",
    "Grade stored scenarios, and read `verdict`": "curl -d scenario=mine,other $api/grade",
    "Grade a file, for CI": "curl -F file=@mine.conf -F seeds=1-5 $api/grade/junit.xml",
    "Grade a suite, and read `table`": "curl -F file=@tests.zip -F node=built-in $api/grade",
    "Grade the course's seven scenarios": "curl -X POST $api/grade",
    "Grade a log": "curl -F log=@dbg.log -F conf=read $api/grade-log",
    "Start a run, shown at /runs/{id}": "curl -d scenario=mine -d seed=7 $api/runs",
    "Start a paused run": "curl -d scenario=mine -d tick=50 -d paused=true $api/runs",
    "Crash a peer": """curl --json '{"line": "FAIL 3"}' $api/runs/{run}/actions""",
    "Run to the end": """curl --json '{"ticks": 10000}' $api/runs/{run}/step""",
    "Read the run's result in `verdict.outcome`": "curl $api/runs/{run}/grade",
}


class RequestInfo(msgspec.Struct, frozen=True):
    """A summary of one REST endpoint.

    Attributes:
        request: The HTTP method and the path.
        does: What the endpoint does, in one sentence.
        fields: The names of its query and body fields, separated by commas.
        group: The name of its group, which is a key of `groups` in the overview.
    """

    request: str
    does: str
    fields: str
    group: str = ""


class ApiIndex(msgspec.Struct, frozen=True):
    """An overview of the REST API.

    Attributes:
        examples: Maps a purpose to a shell command, in which `$api` stands for the URL of this
            overview.
        requests: All endpoints, group by group. The main ones come first.
        groups: Maps the name of each group to its description.
        manual: The path of the manual on this server.
    """

    about: str
    examples: Mapping[str, str]
    requests: Sequence[RequestInfo]
    groups: Mapping[str, str] = {}
    manual: str = ""


@rest("GET /api")
def list_requests(server: Services) -> Annotated[bytes, ApiIndex]:
    """List all endpoints of the REST API, with example commands."""
    from ringscope.server.commands import guide

    root = request.script_root
    manual = f"{root}/manual/index.html"
    about = (
        f"{' '.join(guide.INTRODUCTION.split())} "
        "In the examples, $api stands for this address. You can pass a scenario by name (in "
        "`scenario`), as text (in `text` or as the body) or as a file (in `file`). "
        f"Try the requests at {root}/openapi/swagger, or read the manual at {manual}. "
        f"{root}/openapi/openapi.json describes all types."
    )
    requests = [
        _request_info(route, guide.get_request(route), guide.get_group(route).name)
        for route in guide.list_routes()
    ]
    groups = {group.name: group.description for group in guide.GROUPS}
    index = ApiIndex(about, _EXAMPLES, requests, groups, manual)
    return msgspec.json.format(msgspec.json.encode(index)) + b"\n"


def _request_info(route: Route, address: str, group: str) -> RequestInfo:
    upload = route.upload
    files = (upload.files, *upload.optional, *upload.texts) if upload else ()
    names = route.command.arguments.__struct_encode_fields__
    fields = [*files, *(name for name in names if name in route.in_query | route.in_body)]
    does = (route.command.function.__doc__ or "").partition("\n")[0]
    return RequestInfo(address, does, ", ".join(dict.fromkeys(fields)), group)
