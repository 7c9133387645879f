"""`Workload`, the base class that defines client operations, and `Operation`, a single request."""

import json
from collections.abc import Sequence
from dataclasses import dataclass
from random import Random
from typing import Any, ClassVar, NoReturn, cast

from ringscope.events import Outcome


class RefusedError(Exception):
    """Raised by `Workload.refuse` when the model rejects an operation."""


class Workload:
    """Base class for a sequential model, which defines client operations and their right answers.

    Write the model as a single object on a single machine. Each method that you add is an
    operation, unless its name begins with `_`. For example, `add(self, delta)` allows the scenario
    line `AT 20 ADD 3`, which calls `add(self, client, delta)` on a node whose class sets
    `workload`. The method's return value is the right answer. If it is annotated `-> None`, any
    answer is accepted.

    An argument is an integer if it looks like one, and otherwise a string. Annotations change that:

    - `int` or `str` gives you only that type.
    - `Literal["red", "green"]` lists the expected words (in any case) or integers. Others cause a
      warning. If the last such arguments have defaults, a scenario line may omit them.

    The node's answers must be linearizable: this model must give the same answers for some order of
    the operations, in which each takes effect between its start and its end. Reports quote the
    first paragraph of your class's docstring as the requirement. An exception in the model violates
    consistency.

    Attributes:
        has_keys: Whether there is one object for each key. Scenario lines and the node's handlers
            then have the key before the other arguments, but the model's methods do not.
        reads: The names of the read-only operations. If one returns None, the node must refuse it.
    """

    has_keys: ClassVar[bool] = False
    reads: ClassVar[Sequence[str]] = ("read",)

    # Do not edit these methods, not even their docstrings. The run id of a node class from a
    # notebook covers the code of its workload, including inherited methods.

    def start(self) -> None:
        """Set the attributes that are the state before the first operation."""

    def refuse(self) -> NoReturn:
        """End this operation without any change; the node has to call `refuse`, too."""
        raise RefusedError("only an operation of a linearizable workload can refuse")

    def draw(self, random: Random, number: int) -> Sequence[str | int] | str | None:
        """Return an operation for the failure search, as in `return "add", random.randint(1, 5)`.

        `number` counts from 1.  By default all operations are equally likely, and each argument is
        `number`, or any word of its `Literal`.  Attributes that it sets last for one key in one
        run, and the model never sees them.
        """
        return None

    def judge(self, operation: "Operation") -> "str | tuple[str, Operation] | None":
        """Override it to check something other than linearizability; return what is wrong, or None.

        It gets each operation that is answered or refused, in order, and may keep attributes.  The
        methods of the operations are then not called.  With `return sentence, other`, an
        explanation also shows the operation that this one contradicts.
        """
        raise NotImplementedError


class Convergent(Workload):
    """Base class for eventually consistent workloads, in which a read may be stale for a while.

    Operations must commute, and `read` must return a number or a set that only grows. The node's
    answers must follow these rules:

    - A read shows only what clients have sent. It repeats an element only if it was sent that
      often.
    - After `recovers_within` fault-free ticks, a read shows everything that was confirmed or read
      before those ticks, unless the peer that gave that answer has lost its memory since.
    - A counter is the sum of some of the additions. For speed, this one rule may be skipped if the
      sums are in the millions and more than 16 additions may or may not be included.

    A tick is fault-free if no fault loses or delays messages, no peer stops or starts, and no more
    peers are down than the node `tolerates`.
    """


@dataclass(eq=False)
class Operation:
    """An operation as its client sees it.

    Attributes:
        number: Its number in the whole run, counted from 1.
        kind: The name of the workload's method.
        arguments: The arguments for that method.
        request: Its kind, key and arguments as text, such as `write x 3`.
        peer: The peer that received the request.
        started: The tick in which it began.
        ended: The tick in which it ended, or None.
        outcome: `success`, `failure` for a refusal, `timeout`, `lost`, or None while it runs.
        text: The node's reply, as JSON.
        history: All operations begun so far, on the same key if any. Only set in `Workload.judge`.
    """

    number: int
    kind: str
    arguments: tuple[str | int, ...]
    request: str
    peer: int
    started: int
    ended: int | None = None
    outcome: Outcome | None = None
    text: str = "null"
    # Not a dataclass field, because it contains this operation and `asdict` would never end.
    history = cast("Sequence[Operation]", ())

    @property
    def answer(self) -> Any:
        """The node's reply as a Python value, with lists in place of tuples and sets."""
        return json.loads(self.text)

    @property
    def is_answered(self) -> bool:
        """Whether the operation succeeded or was refused. If not, it may yet take effect later."""
        return self.outcome in ("success", "failure")
