"""Decide which commands a client may call on a server that is protected by a token.

A client with the token may do everything. A *guest* has no token, and is identified by a random key
that the browser has generated. Everything that a guest creates belongs to that key.
"""

from collections.abc import Callable
from typing import Literal, NamedTuple

from ringscope.server.problems import ProblemError, unauthorized
from ringscope.simulation.scenario import Scenario

#: Who may call a command without the token. `owner` means the guest who owns the run or the log
#: grading that the command refers to.
OpenTo = Literal["anyone", "guests", "owner", "nobody"]


class Caller(NamedTuple):
    """The client that sent a command.

    Attributes:
        client: The id of its Socket.IO connection, or an empty string for a REST request.
        address: Its IP address.
        trusted: Whether it may change everything, as a client with the token may.
        is_connected: Returns whether the client is still waiting for the response.
        key: A hash of its guest key, or an empty string if it sent no key.
        is_guest: Whether it sent a guest key and the server admits guests.
        is_staff: Whether it sent the token, or is the user who runs a private server. On a shared
            server without a token, students are `trusted` too. Only staff get source lines.
    """

    client: str = ""
    address: str = ""
    trusted: bool = True
    is_connected: Callable[[], bool] = lambda: True
    key: str = ""
    is_guest: bool = False
    is_staff: bool = False

    @property
    def owner(self) -> str:
        """The owner to store with anything this client creates.

        This is the key of a guest. For a trusted client it is an empty string, which stands for
        everyone who has the token.
        """
        return "" if self.trusted else self.key

    def check(self, open_to: OpenTo) -> None:
        """Raise `ProblemError` if this client may not call a command that is open to `open_to`.

        If that is `owner`, every guest passes this check. `table.execute` then checks the
        ownership.
        """
        if not (self.trusted or open_to == "anyone" or (self.is_guest and open_to != "nobody")):
            how = "auth: {token}" if self.client else "'Authorization: Bearer <token>'"
            raise unauthorized(f"this request needs the server's token; send it as {how}")


def check_code(scenario: Scenario, trusted: bool) -> None:
    """Raise `ProblemError` if the scenario runs user code and the client is not trusted.

    User code runs with the permissions of the server, so it requires the token.
    """
    if scenario.code and not trusted:
        raise refuse_code()


def refuse_code() -> ProblemError:
    """Return the error for a client without the token whose request would start user code."""
    return unauthorized(
        "you need the server's token to run a node, because the server executes the node's code"
    )
