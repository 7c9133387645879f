"""The capabilities of the built-in store."""

from typing import get_args

from ringscope.actions.operations import OperationKind
from ringscope.peers.store.messages import StoreMessage
from ringscope.simulation.scenario.capabilities.declaration import Capabilities, PeerWords

_WORDS = PeerWords(
    member_list="ring",
    outcomes={
        "failure": "fails: the key's newest copy does not allow this operation",
        "timeout": "times out: too few replicas answered",
        "lost": "is lost: its coordinator went down",
    },
    no_answer="Too few replicas answered it",
    joins="asks to join",
    leaves="announces that it is leaving and hands over its keys",
    returns_with_disk="starts again, with the store it had on disk, and joins",
    returns_without_disk="starts again, with empty memory, and joins",
    no_error="The store has not failed.",
    keeps_members="keeps its member lists",
    replay=(
        "To see the violation, run this file with --properties, or open the file in the dashboard "
        "and go to the tick of the violation."
    ),
)

STORE_CAPABILITIES = Capabilities(
    name="store",
    kind="store",
    words=_WORDS,
    operations=None,
    properties=None,
    invariants=(),
    has_member_lists=True,
    needs_protocol=True,
    uses_ring=True,
    has_versions=True,
    shows_rounds=True,
    has_message_sizes=True,
    interprets_values=False,
    uses_disk=True,
    relies_on_disk=False,
    may_crash=False,
    can_be_copied=True,
    messages=(  # A query has the kind of its operation.
        *get_args(OperationKind),
        *(message.kind for message in get_args(StoreMessage) if isinstance(message.kind, str)),
    ),
)
