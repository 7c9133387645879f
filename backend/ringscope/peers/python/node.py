"""`Node`, the base class for peers that users write themselves."""

from collections.abc import Callable, Iterable, Sequence
from random import Random
from typing import Any, ClassVar, NoReturn


class Node:
    """The base class for a peer that you write yourself.

    Keep the peer's state in attributes, and define any of these handlers:

    - `start(self)` is called when the peer starts or restarts. Only `disk` can hold earlier state.
    - `on_KIND(self, sender, **fields)` is called when a message of that kind arrives. See `send`.
    - `create(self, client, key, value)` and `update(self, client, key, value)` are called when a
      client writes. The client waits for `reply` or `refuse`.
    - `read(self, client, key)` and `delete(self, client, key)` handle the other client operations.
    - `members_changed(self)` is called when the scenario's membership protocol changes `members`.
    - `tick(self)` is called in every tick, after the handlers for messages, clients and timers.
    - `leave(self)` is called before the peer stops because of a `LEAVE` action.
    - `_look_(self)` returns a `Look`, which tells the dashboard how to draw the peer.

    **Invariants.** A static method whose name begins with `invariant` is called after each tick
    with all running nodes. It returns whether the condition in its docstring holds.

    **Liveness.** Other prefixes state what must happen after the last fault and operation. An
    `eventually_always` condition must become true and stay true. An `always_eventually` condition
    must be true again and again. Plain `eventually` is checked like `always_eventually`, but you
    get a warning if it becomes false again.

    Both kinds of method may take two more parameters. `paused` receives the numbers of the paused
    peers, and `crashed` receives the nodes as they were at each crash. The method may use `assert`
    and return nothing. A result that is not a truth value, such as a string, counts as a violation.
    If the method modifies a node, you get a warning, or an error if that affects the run.

    **Settings.** A class attribute with an upper-case name is a setting if its value is a number, a
    boolean or a single word. A scenario can override it. Constants of a module or of a workload are
    not settings. Neither is a word that repeats its own name, as in `LEADER = "leader"`.

    **Default drawing.** Without `_look_`, the peer's colour depends on a string attribute called
    `role`, `state`, `status` or `phase`. An attribute called `term`, `current_term`, `epoch`,
    `ballot` or `round` is shown with it. The dashboard keeps 10,000 changes of each attribute. It
    shows class attributes only if they are lists, dicts or sets.

    Attributes:
        id: The number of this peer, starting at 1.
        peers: The numbers of all peers, whether they are running or not.
        members: The peers that this peer considers alive, including itself. To maintain the list
            yourself, assign a set, or a dict that maps each member to the tick when you last heard
            from it. You may also set `suspects` to the members that you suspect. Otherwise, members
            that have been silent for `T_FAIL` ticks are shown as suspected.
        now: The current tick according to this peer's clock.
        random: The only source of randomness that the node may use.
        store: The keys and values that this peer holds. They are drawn and graded.
        disk: A dict that survives a crash if the peer restarts with `KEEP`.
        properties: Set this in the class to name the properties to check. By default they follow
            from the handlers that the class defines.
        keeps_members, uses_members, uses_ring, uses_disk: Set these in the class to declare whether
            the node assigns `members`, reads `members`, calls `replicas` and uses `disk`. By
            default a trial run finds this out. A declaration is ignored if the node's own code uses
            its name. With `uses_members = False`, `replicas` uses a ring of all peers, so a peer
            that is down stays responsible for its keys.
        tolerates: Set this in the class to the number of peers that may be down while the others
            still have to recover, or to `"minority"`.
        recovers_within: Set this in the class to override the number of ticks allowed for recovery.
        assumes: Set this in the class to the `Assumptions` that the node is written for, such as no
            message loss. Without it, the failure search tries all faults.
        ring: Set this in the class to a `RingLayout` to choose the positions of peers and keys.
        workload: Set this in the class to a `Workload`, or to the name of a built-in one such as
            `"lin-kv"`. Clients then send its operations instead of those of the key-value store.
    """

    __slots__ = ("_runner", "disk", "id", "members", "now", "peers", "random", "store")

    id: int
    peers: Sequence[int]
    members: Any
    now: int
    random: Random
    store: dict[str, Any]
    disk: dict[str, Any]
    properties: ClassVar[Sequence[str] | None] = None
    # These have no defaults. Nodes for release 0.8 may use the names for other things, and a
    # default here would hide the value of a mixin.
    tolerates: ClassVar[int | str]
    recovers_within: ClassVar[int | None]
    workload: ClassVar[Any]
    assumes: ClassVar[Any]
    _runner: Any

    def send(self, to: int | Iterable[int], kind: str, /, **fields: Any) -> None:
        """Send a message to one peer or several peers.

        When the message arrives, the receiver's `on_KIND` handler is called with a copy of
        `fields`. If `kind` is an enum member, the handler may be named after its string value
        or its name.
        """
        self._runner.send(to, kind, fields)

    def after(self, ticks: int, method: Callable[..., object], /, *arguments: Any) -> None:
        """Set a timer that calls `method(*arguments)` after `ticks` ticks.

        It replaces a pending timer with the same method and arguments.
        """
        self._runner.set_timer(ticks, method, arguments)

    def cancel(self, method: Callable[..., object], /, *arguments: Any) -> None:
        """Cancel the timer that `after` set with this method and these arguments, if there is one.

        You get a warning if `method` is not a method, or if the number of arguments is wrong. Do
        not modify an argument after passing it to `after`. The timer then cannot be found, which is
        an error.
        """
        self._runner.cancel_timer(method, arguments)

    def reply(self, client: int, value: Any = None) -> None:
        """Tell a client that its operation succeeded. For a read, pass the result as `value`.

        A read whose result is None counts as failed. Any peer may answer a client, but only the
        first answer counts.
        """
        self._runner.answer(client, "success", value)

    def refuse(self, client: int) -> None:
        """Tell a client that its operation failed without effect, as when a key is missing."""
        self._runner.answer(client, "failure", None)

    def replicas(self, key: str) -> list[int]:
        """Return the `REPLICAS` members that follow `key` on the ring, the primary first."""
        return list(self._runner.replicas(key))

    def say(self, sentence: str) -> None:
        """Report what this peer is doing, in a sentence that the dashboard shows.

        The sentence is cut to 120 characters, and becomes an event. Up to twelve sentences also
        become captions in the story, which presents the run as a series of scenes. New sentences
        have priority over repetitions after a fault. "Term 1" and "Term 2" count as the same.
        """
        self._runner.say(sentence)

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        # Release 0.8 had no `Node.say`, so a mixin's `say` must win even if it comes after `Node`.
        later = cls.__mro__[cls.__mro__.index(Node) + 1 :]
        theirs = [vars(base)["say"] for base in later if "say" in vars(base)]
        if theirs and getattr(cls, "say", None) is Node.say:
            cls.say = theirs[0]  # type: ignore[method-assign]

    def __reduce__(self) -> NoReturn:
        raise TypeError("it contains a node")
