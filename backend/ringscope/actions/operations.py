"""Client operations of the store: the line of each on the timeline, and its meaning.

Store, explanations, stories, exports and the page read the meaning from `OPERATIONS`.  Only the
checker of linearizability has its own, so that a mistake here cannot hide in the check.
"""

from collections.abc import Sequence
from typing import Annotated, ClassVar, Literal, Self, dataclass_transform, get_args

from ringscope.actions.action import Action
from ringscope.actions.param_types import Key, Text, Via

#: The names of the classes below, in lower case; sentences use each as a verb and as a noun.
OperationKind = Literal["create", "read", "update", "delete"]


class _Operations(dict[str, type["ClientOperation"]]):
    def __missing__(self, kind: str) -> type["ClientOperation"]:
        return _OTHERS[0]


#: The class of each kind.  Any other kind is a workload's, and gets `actions.request.Request`.
OPERATIONS = _Operations()
_OTHERS: list[type["ClientOperation"]] = []


@dataclass_transform(frozen_default=True, kw_only_default=True)
class ClientOperation(Action):
    """A client operation on one key; a subclass states how it differs from the defaults here.

    value: to store; for a read or delete the value that the course's driver prints beside the key.
    via: the coordinator; None: a live member drawn at random.
    The fields of a subclass are its *operands*: texts between key and value.
    """

    key: Key
    value: Text | None = None
    via: Annotated[Via | None, "Whom the client asks; without it, a random live member."] = None

    #: Whether the key must exist; else it must be absent.
    needs_key: ClassVar[bool] = True
    #: Whether it changes the key; else it returns its value.
    writes: ClassVar[bool] = True
    #: Whether its write is a tombstone; else it is `value`.
    deletes: ClassVar[bool] = False
    #: Whether its write stays right if another value is stored between its query and its write.
    is_blind: ClassVar[bool] = False

    #: What a client wants, in everyday words that begin with a regular verb.
    phrase: ClassVar[str]
    #: The same after "asks peer 3", unless that is "to" and the phrase.
    plea: ClassVar[str] = ""
    #: As in "operation 3 had written it".
    participle: ClassVar[str] = "written"
    #: Why it fails, after "the key".
    refusal: ClassVar[str] = "does not exist"

    # These follow from the rest of the class.
    kind: ClassVar[str]
    operand_names: ClassVar[tuple[str, ...]]
    #: Whether it writes `value`.
    stores: ClassVar[bool]
    #: Whether it needs the key to itself from its query to its write.
    is_exclusive: ClassVar[bool]
    #: Whether it has an `allows` of its own, which looks at the key's value.
    compares: ClassVar[bool] = False
    #: Rounds of an undisturbed success: the query and, if it writes, the write.
    rounds: ClassVar[int]

    def __init_subclass__(cls, of_store: bool = True) -> None:
        super().__init_subclass__()
        if not of_store:
            _OTHERS.append(cls)
            return
        cls.kind = cls.verb().lower()
        if cls.kind not in get_args(OperationKind) or " " in cls.kind:
            raise TypeError(f"{cls.__name__} needs a name of one word that is in OperationKind")
        cls.stores = cls.writes and not cls.deletes
        cls.compares = cls.compares or "allows" in vars(cls)
        cls.is_exclusive = cls.writes and (cls.compares or not cls.is_blind)
        cls.rounds = 2 if cls.writes else 1
        cls.operand_names = tuple(one for one in cls._names if one not in ClientOperation._names)
        cls._names = ("tick", "key", *cls.operand_names, "value", "via")
        if cls.stores:
            cls._defaults.pop("value", None)
        OPERATIONS[cls.kind] = cls

    @classmethod
    def allows(cls, current: str | None, operands: Sequence[str]) -> bool:
        """Return whether it is possible on a key with the `current` value (None: absent)."""
        return (current is not None) == cls.needs_key

    @classmethod
    def written(cls, current: str | None, value: str | None) -> str | None:
        """Return what it stores in a key with the `current` value, if the client sent `value`."""
        return value

    @property
    def result(self) -> str | None:
        """The value that it writes; None: a tombstone, or it does not write."""
        return self.value if self.stores else None

    @property
    def operands(self) -> tuple[str, ...]:
        """The values of its own fields."""
        return tuple(vars(self)[name] for name in self.operand_names) if self.operand_names else ()

    @classmethod
    def of(
        cls, tick: int, key: str, operands: Sequence[str], value: str | None, via: int | None
    ) -> Self:
        """Return the operation with these parts, as events report them."""
        return cls(*(tick, key, *operands, value, via))  # type: ignore[arg-type]


class Create(ClientOperation):
    """A client creates a key."""

    needs_key = False
    phrase, participle, refusal = "save {value} under the key {key}", "created", "exists"


class Read(ClientOperation):
    """A client reads a key."""

    writes = False
    phrase, plea = "ask for {key}", "for {key}"


class Update(ClientOperation):
    """A client gives a key another value."""

    is_blind = True
    phrase, participle = "change {key} to {value}", "updated"


class Delete(ClientOperation):
    """A client deletes a key."""

    deletes = True
    phrase, participle = "delete {key}", "deleted"
