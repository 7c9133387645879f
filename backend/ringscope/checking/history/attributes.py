"""Record how the attributes of users' nodes change, and mark changes of role on the timeline."""

from collections import Counter, defaultdict

import msgspec

from ringscope.checking.history.marks import FEW, Mark, new_mark
from ringscope.events import AnyEvent, AttributeValue, NodeChanged, PeerFailed, PeerLeft, TickEnded

#: A string in an attribute with one of these names is treated as the peer's role.
ROLE_ATTRIBUTES = ("role", "state", "status", "phase")
#: An attribute with one of these names is treated as the period, such as a Raft term, of that role.
TERM_ATTRIBUTES = ("term", "current_term", "epoch", "ballot", "round")
#: The limits on recorded attributes, and on changes per attribute. The second limit applies to each
#: attribute separately, so that a busy counter cannot crowd out the changes of role.
MAX_ATTRIBUTES = 20
MAX_CHANGES = 10_000


class AttributeChange(msgspec.Struct, frozen=True, gc=False):
    """The new value of a node's attribute, valid from the end of `tick`.

    When a peer crashes or leaves, each of its attributes changes to null.
    """

    tick: int
    peer: int
    name: str
    value: AttributeValue


class AttributeTracker:
    """Records the attribute changes of users' nodes in `changes`, in chronological order.

    When a node's role changes, such as from "follower" to "leader", a timeline mark is added to
    `marks`. At most `MAX_ATTRIBUTES` attributes are recorded. If one changes too often, `cut_off`
    maps its name to the tick at which its recording stopped.
    """

    def __init__(self, marks: list[Mark]) -> None:
        self.changes: list[AttributeChange] = []
        self.cut_off: dict[str, int] = {}
        self._marks = marks
        self._counts: Counter[str] = Counter()
        self._values: dict[int, dict[str, AttributeValue]] = defaultdict(dict)
        # The peers that took each role in the current tick.
        self._new_roles: dict[str, list[int]] = defaultdict(list)
        self.handlers = dict.fromkeys((NodeChanged, PeerFailed, PeerLeft, TickEnded), self.on_event)

    def on_event(self, event: AnyEvent) -> None:
        """Record the attribute changes in `event`.

        At the end of a tick, add timeline marks for the nodes that took a new role, such as
        "leader".
        """
        if isinstance(event, NodeChanged):
            self._node_changed(event)
        elif not self.changes:  # The built-in store never reports attributes.
            return
        elif isinstance(event, PeerFailed | PeerLeft):
            for name in self._values.pop(event.peer, ()):
                self._record(event.tick, event.peer, name, None)
        elif isinstance(event, TickEnded):
            self._mark_roles(event.tick)

    def _node_changed(self, event: NodeChanged) -> None:
        values = self._values[event.peer]
        before = _role(values)
        for name, value in event.attributes.items():
            if self._record(event.tick, event.peer, name, value):
                values[name] = value
            else:
                values.pop(name, None)
        if before and (role := _role(values)) and role != before:
            terms = (f" in {name} {values[name]}" for name in TERM_ATTRIBUTES if name in values)
            self._new_roles[role + next(terms, "")].append(event.peer)

    def _record(self, tick: int, peer: int, name: str, value: AttributeValue) -> bool:
        """Record an attribute's new value, and return whether it was recorded.

        The number of attributes and the number of changes per attribute are limited.
        """
        if name not in self._counts and len(self._counts) == MAX_ATTRIBUTES:
            return False
        if self._counts[name] == MAX_CHANGES:
            self.cut_off.setdefault(name, tick)
            return False
        self._counts[name] += 1
        self.changes.append(AttributeChange(tick, peer, name, value))
        return True

    def _mark_roles(self, tick: int) -> None:
        for role, peers in self._new_roles.items():
            if len(peers) > FEW:
                self._marks.append(new_mark(tick, "role", detail=role, count=len(peers)))
            else:
                self._marks += (new_mark(tick, "role", peer, detail=role) for peer in peers)
        self._new_roles.clear()


def _role(values: dict[str, AttributeValue]) -> str:
    return next((role for role in map(values.get, ROLE_ATTRIBUTES) if isinstance(role, str)), "")
