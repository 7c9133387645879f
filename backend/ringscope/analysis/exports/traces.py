"""Code shared by the Perfetto and ShiViz exports: event descriptions and the size error."""

from collections.abc import Iterator

from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
    NodeChanged,
    NodeFailed,
    NodeSaid,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    ReplicaAnswered,
)


class ExportTooLargeError(ValueError):
    """The run is too large for an export format; the message states the limit."""


_FACTS: dict[type, str] = {
    MembersJoined: "adds peer {} to its list",
    MembersTrusted: "no longer suspects peer {}",
    MembersSuspected: "suspects peer {}",
    MembersRemoved: "removes peer {}",
}


def peer_facts(event: AnyEvent) -> Iterator[tuple[int, str]]:
    """Yield a (peer, description) pair for each peer at which `event` happened.

    An example is `(3, "suspects peer 5")`. Some events, such as those about messages, yield
    nothing.
    """
    match event:
        case PeerStarted(peer=peer):
            yield peer, "starts"
        case PeerFailed(peer=peer):
            yield peer, "crashes"
        case PeerLeaving(peer=peer):
            yield peer, "begins to leave"
        case PeerLeft(peer=peer):
            yield peer, "has left"
        case MembersJoined() | MembersTrusted() | MembersSuspected() | MembersRemoved():
            text = _FACTS[type(event)]
            for observer, member in zip(event.observers, event.members, strict=True):
                if observer != member:
                    yield int(observer), text.format(member)
        case OperationStarted(coordinator=peer, transaction=number, kind=kind, key=key):
            yield peer, f"begins operation {number}: {kind} {key}"
        case ReplicaAnswered(peer=peer, transaction=number, kind=kind, ok=ok):
            verb = "carries" if ok else "cannot carry"
            yield peer, f"{verb} out the {kind} of operation {number}"
        case OperationEnded(coordinator=peer, transaction=number, outcome=outcome):
            yield peer, f"ends operation {number}: {outcome}"
        case CopyStored(peer=peer, key=key, cause=cause):
            yield peer, f"stores {key} ({cause})"
        case CopyDropped(peer=peer, key=key):
            yield peer, f"removes its copy of {key}"
        case NodeChanged(peer=peer, attributes=attributes):
            values = (f"{name} = {value}" for name, value in attributes.items())
            yield peer, "has " + ", ".join(values)
        case NodeSaid(peer=peer, text=text):
            yield peer, f"says: {text}"
        case NodeFailed(peer=peer):
            yield peer, f"raises {event.error} in {event.file}:{event.line}"
        case _:
            pass
