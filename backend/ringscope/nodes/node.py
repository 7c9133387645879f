"""`Node`, the base class of the peers that users write."""

from collections.abc import Callable, Iterable, Sequence
from random import Random
from typing import Any, ClassVar, NoReturn


class Node:
    """One peer.  Its state is in its attributes, and its behaviour in these handlers, all optional:

    - `start(self)`: it has come up, with nothing but its `disk`.
    - `on_KIND(self, sender, **fields)`: a message of `send` has arrived.
    - `create`, `update(self, client, key, value)`, `read`, `delete(self, client, key)`: a client
      asks, and waits for `reply` or `refuse`.
    - `members_changed(self)`: the scenario's membership protocol has changed `members`.
    - `tick(self)`: in every tick, after messages, clients and timers.
    - `leave(self)`: it is about to stop, by `LEAVE`.
    - `_look_(self)`: the page draws the peer, as the returned `Look` says.

    A static method whose name begins with `invariant` gets all running nodes after each tick, and
    returns whether what its docstring says is true.  Two more prefixes state what has to happen
    when faults and operations are over: `eventually_always` becomes true and stays true, and
    `always_eventually` is true again and again.  Plain `eventually` is checked like the second,
    but gets a warning if it becomes false again.

    With a further parameter `paused`, such a method gets the numbers of the peers that are paused;
    with `crashed`, the nodes as they were at each crash.

    It may `assert` and return nothing.  A result that is no truth value, such as a sentence,
    violates it.  A claim that changes a node gets a warning, and is refused if that matters.

    A number, flag or word that the class names in capitals is a setting, which a scenario may set.
    The constants of a module or of a workload are no settings.

    Without `_look_`, a word in `role`, `state`, `status` or `phase` colours the peer, and `term`,
    `current_term`, `epoch`, `ballot` or `round` is shown with it.  The page keeps 10,000 changes of
    each attribute.  Of the values in the class it draws only lists, dicts and sets.

    Attributes:
        id: Its number, from 1.
        peers: The numbers of all peers, running or not.
        members: The peers that it considers alive, itself included.  A node that sets it keeps the
            list itself: a set, or a dict with the tick in which it last heard of each.  It may also
            set `suspects`, some of these; else those that are silent for `T_FAIL` ticks are shown
            as suspected.
        now: The tick that its clock shows.
        random: Its only source of randomness.
        store: The keys that it holds, which are drawn and graded.
        disk: A dict that survives a crash, if the peer restarts with `KEEP`.
        properties: Set in the class, the names of the properties to check, instead of those that
            follow from its handlers.
        keeps_members, uses_members, uses_ring, uses_disk: Set in the class, whether it sets
            `members`, reads them, calls `replicas` and uses `disk`, instead of what a trial shows.
            A name that the node's own code uses declares nothing.  With `uses_members = False`,
            `replicas` has a ring of all peers, on which a peer that is down keeps its keys.
        tolerates: Set in the class, how many peers may be down while the others still have to
            recover: a number, or `"minority"`.
        recovers_within: Set in the class, the ticks that they have for it, if not the usual ones.
        assumes: Set in the class, the `Assumptions` that it is written for, such as channels that
            lose nothing.  Without them the failure search tries all faults.
        ring: Set in the class, a `RingLayout` that says where peers and keys sit on the ring.
        workload: Set in the class, a `Workload` or the name of a shipped one, such as `"lin-kv"`.
            Clients then ask for its operations instead of those of the store.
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
    # Release 0.8 left these names to the author, and a value here would hide that of a mixin.
    tolerates: ClassVar[int | str]
    recovers_within: ClassVar[int | None]
    workload: ClassVar[Any]
    assumes: ClassVar[Any]
    _runner: Any

    def send(self, to: int | Iterable[int], kind: str, /, **fields: Any) -> None:
        """Call `on_KIND` of one peer or several with a copy of `fields`, if the message arrives.

        `kind` may be a member of an enum, which stands for its text, or else its name.
        """
        self._runner.send(to, kind, fields)

    def after(self, ticks: int, method: Callable[..., object], /, *arguments: Any) -> None:
        """Call `method(*arguments)` after `ticks`; this replaces a timer for the same call."""
        self._runner.set_timer(ticks, method, arguments)

    def cancel(self, method: Callable[..., object], /, *arguments: Any) -> None:
        """Cancel the timer that `after` has set with this method and these arguments, if any.

        A call that names no method, or leaves out arguments, cancels nothing and gets a warning.
        A node is refused if it misses a timer because it has changed an argument since `after`.
        """
        self._runner.cancel_timer(method, arguments)

    def reply(self, client: int, value: Any = None) -> None:
        """Tell a client of its success, and a reader the value.  Any peer may; the first counts."""
        self._runner.answer(client, "success", value)

    def refuse(self, client: int) -> None:
        """Tell a client that its operation is not possible, as for a missing key, and not done."""
        self._runner.answer(client, "failure", None)

    def replicas(self, key: str) -> list[int]:
        """Return the `REPLICAS` members that follow `key` on the ring, the primary first."""
        return list(self._runner.replicas(key))

    def say(self, sentence: str) -> None:
        """Tell the viewer what it does; the sentence is an event, and a caption in the story.

        It has up to 120 characters.  The story shows up to twelve sentences: the first of each
        form, whatever its numbers, and the first after each fault.
        """
        self._runner.say(sentence)

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        # Release 0.8 had no `say`, so that of a mixin counted even behind `Node`.
        later = cls.__mro__[cls.__mro__.index(Node) + 1 :]
        theirs = [vars(base)["say"] for base in later if "say" in vars(base)]
        if theirs and getattr(cls, "say", None) is Node.say:
            cls.say = theirs[0]  # type: ignore[method-assign]

    def __reduce__(self) -> NoReturn:
        raise TypeError("it contains a node")
