"""Who sends a command, and what they may do on a server that has a token.

A guest has no token, but a random key, which their browser has made. What a guest creates belongs
to that key.
"""

from collections.abc import Callable
from typing import Literal, NamedTuple

from ringscope.scenario import Scenario
from ringscope.server.problems import unauthorized

#: Who may call a command without the token: `anyone`, `guests`, the guest who is the `owner` of the
#: run or log grading that it names, or `nobody`.
OpenTo = Literal["anyone", "guests", "owner", "nobody"]


class Caller(NamedTuple):
    """The client that sent a command.

    `client`: id of its socket, empty over REST. `address`: its IP address. `trusted`: it may change
    everything. `is_connected`: returns whether it still waits for the answer. `key`: digest of its
    guest key, empty if it sent none. `is_guest`: it sent one, and the server admits guests.
    """

    client: str = ""
    address: str = ""
    trusted: bool = True
    is_connected: Callable[[], bool] = lambda: True
    key: str = ""
    is_guest: bool = False

    @property
    def owner(self) -> str:
        """The owner of what it creates; empty: all who have the token."""
        return "" if self.trusted else self.key

    def check(self, open_to: OpenTo) -> None:
        """Raise `ProblemError` if it may not call such a command, whatever the arguments."""
        if not (self.trusted or open_to == "anyone" or (self.is_guest and open_to != "nobody")):
            how = "auth: {token}" if self.client else "'Authorization: Bearer <token>'"
            raise unauthorized(f"this needs the server's token, as {how}")


def check_code(scenario: Scenario, trusted: bool) -> None:
    """Raise `ProblemError` if a guest would play a node: its code has the rights of the server."""
    if scenario.code and not trusted:
        raise unauthorized("a run of a node executes its code, which needs the server's token")
