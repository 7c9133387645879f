"""The built-in workloads. All except `Store` have the same name and meaning as in Maelstrom.

The docstrings of the classes and of their operations are shown to users. Do not edit the methods,
not even their docstrings: they are part of the run id of a notebook's node that uses these classes.
"""

from random import Random
from typing import Annotated

from ringscope.workloads.workload import Convergent, Operation, Workload

#: The annotation for an argument that must be a non-negative integer.
Natural = Annotated[int, 0]


class Store(Workload):
    """A single copy of each key could have given all results."""

    has_keys = True
    value: str | None = None

    def create(self, value: str) -> None:
        """Add the key; refused if it exists."""
        if self.value is not None:
            self.refuse()
        self.value = value

    def read(self) -> str | None:
        """Return the value; refused if the key is missing."""
        return self.value

    def update(self, value: str) -> None:
        """Change the value; refused if the key is missing."""
        if self.value is None:
            self.refuse()
        self.value = value

    def delete(self) -> None:
        """Remove the key; refused if it is missing."""
        if self.value is None:
            self.refuse()
        self.value = None


class LinKv(Workload):
    """A single register for each key could have given all answers."""

    has_keys = True
    value: int | str | None = None

    def read(self) -> int | str | None:
        """Return the value; refused if nothing was written."""
        return self.value

    def write(self, value: int | str) -> None:
        """Set the value, whether there is one or not."""
        self.value = value

    def cas(self, old: int | str, new: int | str) -> None:
        """Set the value to `new`; refused unless it is `old`."""
        if self.value != old:
            self.refuse()
        self.value = new

    def draw(self, random: Random, number: int) -> tuple[str | int, ...]:
        """Write no value twice, so that a read tells which write it saw."""
        kind = random.choice(("read", "read", "write", "cas") if self.value else ("write",))
        if kind == "read":
            return (kind,)
        old = self.value or 0
        self.value = number
        return (kind, number) if kind == "write" else (kind, old, number)


class GCounter(Convergent):
    """A read never counts more than was added, and eventually counts every confirmed addition."""

    value = 0

    def add(self, delta: Natural) -> None:
        """Add a number that is not negative."""
        self.value += delta

    def read(self) -> int:
        """Return the sum."""
        return self.value

    def draw(self, random: Random, number: int) -> tuple[str | int, ...]:
        """Add a little, or read."""
        return ("add", random.randint(1, 4)) if random.randrange(2) else ("read",)


class GSet(Convergent):
    """A read shows only elements that were added, and eventually shows every confirmed one."""

    def start(self) -> None:
        """Begin with no element."""
        self.elements: set[int | str] = set()

    def add(self, element: int | str) -> None:
        """Add an element."""
        self.elements.add(element)

    def read(self) -> set[int | str]:
        """Return all elements, as a set or a list."""
        return self.elements


class Broadcast(Convergent):
    """A peer has only messages that were sent, and eventually has every confirmed message."""

    def start(self) -> None:
        """Begin with no message."""
        self.messages: set[int | str] = set()

    def broadcast(self, message: int | str) -> None:
        """Give one peer a message that all are to get."""
        self.messages.add(message)

    def read(self) -> set[int | str]:
        """Return the messages that this peer has, as a set or a list."""
        return self.messages


class UniqueIds(Workload):
    """No id is given out twice."""

    def start(self) -> None:
        """Begin with no id given out."""
        self.given: dict[str, Operation] = {}

    def generate(self) -> object:
        """Return an id, which may be any value."""

    def judge(self, operation: Operation) -> str | None:
        """Return who had given out this id before."""
        if operation.outcome == "failure" or operation.answer is None:
            return "Every client has to get an id."
        first = self.given.setdefault(operation.text, operation)
        if first is operation:
            return None
        return f"Peer {first.peer} had given out the same id at tick {first.ended}."


#: The built-in workloads, by the name that a node uses to declare them.
WORKLOADS: dict[str, type[Workload]] = {
    "store": Store,
    "lin-kv": LinKv,
    "g-counter": GCounter,
    "g-set": GSet,
    "broadcast": Broadcast,
    "unique-ids": UniqueIds,
}
#: The operations that only store a value, return it or compare it for equality. If a history has no
#: other operations, then values that are never returned or compared are interchangeable.
OPAQUE_KINDS: dict[type[Workload], tuple[str, ...]] = {
    Store: ("create", "read", "update", "delete"),
    LinKv: ("read", "write", "cas"),
}
#: The noun that messages use for the single object of a workload without keys.
SUBJECTS = {GCounter: "counter", GSet: "set", Broadcast: "messages", UniqueIds: "ids"}
