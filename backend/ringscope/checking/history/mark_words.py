"""The kinds of marks on the dashboard's timeline, with the row (lane) and text of each kind."""

from collections.abc import Mapping
from typing import Literal

#: A lane of the timeline. `unserved` shows operations that did not succeed. `role`, `error` and
#: `said` are used only for users' nodes.
Lane = Literal[
    "failure", "detection", "operation", "unserved", "network", "peer", "property", "role", "error",
    "said",
]  # fmt: skip

#: The kind of event that a mark shows. `wrongly-` means that the peer is alive, and `removed` means
#: removed by all live members.
MarkKind = Literal[
    "", "crashed", "restarted", "restarted-with-disk", "joined", "leaving", "forgotten",
    "suspected", "wrongly-suspected", "removed", "wrongly-removed", "fault-began", "fault-ended",
    "started", "failure", "timeout", "lost", "rejected", "exception", "role", "said",
    "said-no-more", "wait", "violated", "never-struck", "outside",
]  # fmt: skip

#: The lane and the sentence template of each kind of mark. A placeholder is a field of the mark,
#: `words` (the run's `PeerWords`), or `phrase` (a ready-made text from a fault, event or verdict).
SENTENCES: Mapping[MarkKind, tuple[Lane, str]] = {
    "crashed": ("failure", "Peer {peer} crashes."),
    "restarted": ("peer", "Peer {peer} {words.returns_without_disk}."),
    "restarted-with-disk": ("peer", "Peer {peer} {words.returns_with_disk}."),
    "joined": ("peer", "Peer {peer} is new and {words.joins}."),
    "leaving": ("peer", "Peer {peer} {words.leaves}."),
    "forgotten": (
        "peer",
        "The store continues without peer {peer}. Any write that is stored only on this peer is "
        "lost.",
    ),
    "suspected": ("detection", "Peer {by} is the first to suspect peer {peer}."),
    "wrongly-suspected": ("detection", "Peer {by} is the first to wrongly suspect peer {peer}."),
    "removed": ("detection", "All live members have removed peer {peer} from their lists."),
    "wrongly-removed": (
        "detection",
        "All live members have removed peer {peer} from their lists, although it is alive.",
    ),
    "fault-began": ("network", "From now on, {phrase}."),
    "fault-ended": ("network", "{phrase}"),
    "started": ("operation", "A client asks peer {peer} to {detail} key {key}."),
    "failure": ("unserved", "The {detail} of key {key} through peer {peer} {phrase}."),
    "timeout": ("unserved", "The {detail} of key {key} through peer {peer} {phrase}."),
    "lost": ("unserved", "The {detail} of key {key} through peer {peer} {phrase}."),
    "rejected": ("peer", "Rejected: {detail}. {phrase}"),
    "exception": ("error", "{phrase}"),
    "role": ("role", "Peer {peer} becomes {detail}."),
    "said": ("said", "{phrase}"),
    "said-no-more": (
        "said",
        "The peers have reported {count:,} sentences. Later sentences are not shown.",
    ),
    "outside": ("network", "{phrase}"),
    "never-struck": ("network", "{phrase}"),
    "wait": ("peer", "{phrase}"),
    "violated": ("property", "{name} is violated. {phrase}"),
}  # fmt: skip

#: The templates that are used instead for the operations of a workload.
OF_REQUESTS: Mapping[MarkKind, str] = {
    "started": "A client sends “{request}” to peer {peer}.",
    "failure": "The request “{request}” through peer {peer} {phrase}.",
    "timeout": "The request “{request}” through peer {peer} {phrase}.",
    "lost": "The request “{request}” through peer {peer} {phrase}.",
}

#: The templates that are used instead if one mark represents many peers or operations.
OF_MANY: Mapping[MarkKind, str] = {
    "suspected": "{count} peers are suspected for the first time.",
    "removed": "{count} peers are no longer listed by any live member.",
    "started": "{count} {detail}s start in this tick.",
    "failure": "{count} {detail}s fail in this tick.",
    "timeout": "{count} {detail}s time out in this tick.",
    "lost": "{count} {detail}s are lost in this tick.",
    "role": "{count} peers become {detail}.",
}
