"""Client operations of the store as lines of the timeline."""

from typing import Annotated, ClassVar, Literal, cast

from ringscope.actions.action import Action
from ringscope.actions.param_types import Key, Text, Via

OperationKind = Literal["create", "read", "update", "delete"]


class ClientOperation(Action):
    """A client operation.

    value: to write; for a read or delete the value that the course's driver prints beside the key.
    via: the coordinator; None: a live member drawn at random.
    """

    key: Key
    value: Text | None = None
    via: Annotated[Via | None, "Whom the client asks; without it, a random live member."] = None

    kind: ClassVar[OperationKind]

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        cls.kind = cast(OperationKind, cls.verb().lower())


class Create(ClientOperation):
    """A client creates a key."""

    value: Text


class Read(ClientOperation):
    """A client reads a key."""


class Update(ClientOperation):
    """A client gives a key another value."""

    value: Text


class Delete(ClientOperation):
    """A client deletes a key."""


OPERATIONS: tuple[type[ClientOperation], ...] = (Create, Read, Update, Delete)
