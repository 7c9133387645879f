"""Send requests from a notebook's kernel to its dashboard server."""

import json
from contextlib import closing
from dataclasses import dataclass, field
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from typing import Any

from ringscope.notebook.errors import briefly
from ringscope.simulation.scenario import ScenarioError
from ringscope.support.tracebacks import brief


class RefusedError(ScenarioError):
    """The server has refused a request.

    Attributes:
        kind: The `ProblemKind` of the refusal, such as "ended".
    """

    kind = ""


@dataclass(frozen=True)
class Client:
    """A JSON client for the server on `port` of this machine.

    Its methods raise `RefusedError` or, if the server has stopped, `ConnectionError`.
    """

    port: int
    token: str = field(default="", repr=False)

    def get(self, path: str) -> Any:
        """Return the resource at `path`."""
        return self._request("GET", path, None)

    def post(self, path: str, **arguments: object) -> Any:
        """Call the command at `path`, and return its result."""
        return self._request("POST", path, json.dumps(arguments))

    def _request(self, method: str, path: str, body: str | None) -> Any:
        # We avoid urllib, which would use the proxy in `http_proxy` even for 127.0.0.1.
        connection = HTTPConnection("127.0.0.1", self.port)
        headers = {"Content-Type": "application/json"}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        try:
            with closing(connection), briefly(KeyboardInterrupt):
                connection.request(method, path, body, headers)
                response = connection.getresponse()
                answer = json.load(response)
        except OSError, HTTPException:
            stopped = "the server of this dashboard has stopped; call rs.serve again"
            raise brief(ConnectionError(stopped)) from None
        if response.status >= HTTPStatus.BAD_REQUEST:
            refusal = RefusedError(answer["detail"])
            refusal.kind = answer["type"].rpartition(":")[2]
            raise refusal
        return answer
