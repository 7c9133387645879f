"""What EmulNet carries: any message that names its kind, its keys and its transaction."""

from typing import Protocol, TypeAlias, TypeVar


class Message(Protocol):
    """A frozen value that one peer sends to another; EmulNet never looks further inside."""

    @property
    def kind(self) -> str:
        """Its name in events and on the page."""

    @property
    def keys(self) -> tuple[str, ...]:
        """The keys of the store that it concerns."""

    @property
    def transaction(self) -> int:
        """The client operation that it belongs to; 0: none."""


MessageT = TypeVar("MessageT", bound=Message)
#: Source, target and message; peers are numbered from 1.
Envelope: TypeAlias = tuple[int, int, MessageT]
