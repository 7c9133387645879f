"""Order the REST operations for a newcomer: the main ones first, then the others in groups.

`GET /api`, the OpenAPI document, the Swagger page and the manual all use this order.
"""

import re
from typing import NamedTuple

from ringscope.server.commands.table import ROUTES, Route

INTRODUCTION = """\
Ringscope simulates a replicated key-value store, and checks whether the store survives faults. \
A scenario is a `.conf` file that describes the peers, the clients' requests and the faults. \
Upload a scenario and grade it, or grade the `dbg.log` of your own program. \
Or start a run, add a fault, step to the end, and read the result.

The `verdict` of a grading is `passed`, `failed` or `undecided`. \
`undecided` (Not decided) means that evidence is missing, and `summary` says why. \
The HTTP status is 200 for all three, so in CI, accept only the verdict `passed`."""


class Group(NamedTuple):
    """Operations that are listed together.

    Attributes:
        paths: A regular expression for the start of their paths. The first matching group counts.
    """

    name: str
    description: str
    paths: str


MAIN_GROUP = Group("Start here", "Upload and grade a scenario, or run it and add a fault.", "")
#: The operations of `MAIN_GROUP`, in the order in which a newcomer needs them. Keep at most ten.
MAIN_REQUESTS = (
    "POST /api/scenarios",
    "GET /api/scenarios",
    "POST /api/grade",
    "GET /api/grade/{job}",
    "POST /api/grade/junit.xml",
    "POST /api/grade-log",
    "POST /api/runs",
    "POST /api/runs/{run}/actions",
    "POST /api/runs/{run}/step",
    "GET /api/runs/{run}/grade",
)
OTHER_GROUPS = (
    Group(
        "Scenarios",
        "Read, check and delete scenarios, and list the keywords and faults that they can have.",
        "/api/(scenarios|recognize|words|faults|preview)",
    ),
    Group(
        "Gradings",
        "Get more reports of graded scenarios, such as one for Jenkins, or cancel a grading.",
        "/api/grade/",
    ),
    Group(
        "Runs",
        "List, pause, resume, branch, compare and delete runs.",
        "/api/runs(/<run>(/(pause|resume|speed|undo|branches|family|compare/.*|without))?)?$",
    ),
    Group(
        "Exports",
        "Download a run as a log, a table, a trace, a scenario or a web page.",
        r"/api/runs/<run>/\w+\.",
    ),
    Group(
        "Your own code",
        "Check and debug the nodes that the server has loaded, and the exercises.",
        "/api/(files|nodes|standing|exercises|runs/<run>/(variables|review|debug|renew|determinism))",
    ),
    Group(
        "Inside a run",
        "Read the states, events and messages of a run, and ask why something happened.",
        "/api/runs/",
    ),
    Group(
        "Searches and experiments",
        "Search for faults that break a store, or measure many runs with different settings.",
        "/api/(hunts|experiments)",
    ),
    Group(
        "Logs and classes",
        "Get reports of graded logs, and list, correct and delete the grades of a class.",
        "/api/(grade-log|grade-proposal|logs|classes)",
    ),
    Group(
        "Programs",
        "Build and grade students' programs. This needs `ringscope serve --grade-programs`.",
        "/api/grade-program",
    ),
    Group(
        "Teaching",
        "Run and share lessons, and ask the audience of a lecture.",
        "/api/(lessons|shared-lessons|lectures)",
    ),
    Group("Server", "Check the health of the server, and list its operations.", "/"),
)
GROUPS = (MAIN_GROUP, *OTHER_GROUPS)


def get_path(route: Route) -> str:
    """Return the path of `route` as users read it, with arguments in braces."""
    return route.path.replace("<", "{").replace(">", "}")


def get_request(route: Route) -> str:
    """Return the method and the path of `route`, as in "GET /api/runs/{run}"."""
    return f"{route.method} {get_path(route)}"


def get_group(route: Route) -> Group:
    """Return the group that lists `route`."""
    if get_request(route) in MAIN_REQUESTS:
        return MAIN_GROUP
    return next(group for group in OTHER_GROUPS if re.match(group.paths, route.path))


def list_routes() -> list[Route]:
    """Return all routes, in the order of their groups."""
    by_request = {get_request(route): route for route in ROUTES}
    main_routes = [by_request.pop(request) for request in MAIN_REQUESTS]
    other_routes = sorted(by_request.values(), key=lambda route: GROUPS.index(get_group(route)))
    return main_routes + other_routes
