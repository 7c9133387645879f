"""The interface of the messages that `EmulNet` carries."""

from typing import Protocol


class Message(Protocol):
    """An immutable message between peers. The network reads only the properties below."""

    @property
    def kind(self) -> str:
        """The name of this type of message, as events and the dashboard show it."""

    @property
    def keys(self) -> tuple[str, ...]:
        """The keys of the store that this message is about."""

    @property
    def transaction(self) -> int:
        """The number of the client operation that this message belongs to, or 0 if none."""


#: A message in transit, as (source, target, message). Peers are numbered from 1.
type Envelope[MessageT: Message] = tuple[int, int, MessageT]
