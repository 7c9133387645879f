"""Describe which features each kind of peer supports, and how messages to users refer to it.

This module defines `Capabilities`, and fills it in for the built-in store. `node_capabilities` does
that for a user's code. The cluster, the properties, the explanations and the failure search mostly
read these fields instead of testing the kind of peer. The fields depend only on the scenario, so
they are known before a run begins. Code that must read the internal state of a peer, such as
*Why?*, uses `Capabilities.kind` to look up an implementation in a table.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Literal, NamedTuple, get_args

from ringscope.actions.action import Action
from ringscope.actions.operations import OperationKind
from ringscope.peers.python.assumptions import Assumptions, Recovery
from ringscope.peers.python.constants import NodeConstants
from ringscope.peers.ring import OWN_POSITIONS, Positions
from ringscope.peers.store.messages import StoreMessage

if TYPE_CHECKING:
    from ringscope.peers.python.conditions import LivenessForm
    from ringscope.workloads.declared import DeclaredWorkload

#: The built-in store, or the `language` of a user's code.
type PeerKind = Literal["store", "Python", "C++", "program"]


def accept_any_words(action: Action) -> None:
    """Do nothing. This is the default argument check (`check_choices`), which accepts all."""


class PeerWords(NamedTuple):
    """Phrases for messages to the user whose wording depends on the kind of code that peers run.

    Attributes:
        member_list: The noun for a peer's view of the group, such as "ring".
        outcomes: Maps each unsuccessful outcome of an operation to a phrase, such as "is refused".
        no_answer: A clause which says that no peer has answered an operation.
        joins: The verb phrase for a peer that joins, as in "Peer 3 asks to join".
        leaves: The verb phrase for a peer that leaves.
        returns_with_disk: The verb phrase for a peer that restarts with its disk.
        returns_without_disk: The verb phrase for a peer that restarts without its disk.
        no_error: A sentence which says that the peers' code has not failed.
        keeps_members: The verb phrase for code that maintains its own member lists.
        replay: A sentence on how to reproduce a finding of the failure search.
        source: The file or folder of the user's code.
        title: The display name of the user's code.
        power_cut: A sentence to add to a verdict that may be due to the power cut in `{line}`. It
            is empty if the peers cannot distinguish a power cut from `KILL`.
    """

    member_list: str
    outcomes: Mapping[str, str]
    no_answer: str
    joins: str
    leaves: str
    returns_with_disk: str
    returns_without_disk: str
    no_error: str
    keeps_members: str
    replay: str
    source: str = ""
    title: str = ""
    power_cut: str = ""


class Capabilities(NamedTuple):
    """The features that the peers of a run support, and the guarantees that are expected of them.

    Attributes:
        kind: Whether the peers run the built-in store, Python, C++ or a socket program.
        words: Phrases for messages about these peers.
        operations: The kinds of client operations that the peers handle, or None for all.
        properties: The names of the properties that the peers should have, or None for all.
        invariants: The invariants that the author has declared, each as a sentence.
        has_member_lists: Whether each peer has a list of live members, so peers can join and leave.
        needs_protocol: Whether a built-in membership protocol must maintain those lists.
        uses_ring: Whether the copies of a key belong on its replica set on the ring.
        has_versions: Whether peers report the versions of copies. If not, versions are inferred.
        has_message_sizes: Whether the sizes of messages are known.
        interprets_values: Whether peers may compute with the values that clients write.
        uses_disk: Whether peers read their disk after a restart with `KEEP`.
        relies_on_disk: Whether a restart without `KEEP` is a fault that the code need not survive.
        may_crash: Whether an error in the peers' code can crash a peer in any turn.
        can_be_copied: Whether a pickled copy behaves exactly like the original, so that checkpoints
            work.
        messages: The kinds of messages that the peers send, or None if not known before a run.
        eventualities: The liveness conditions that the author has declared, each as a sentence.
        detects_within: Two deadlines in ticks for removing a crashed peer: from at least one member
            list, and from all lists. It is None if the author has declared none.
        flawed_conditions: Maps the name of a property that cannot be checked to a suggested fix.
        recovery: When the liveness conditions must hold, and when clients must get answers.
        assumptions: The assumptions about faults that the author has declared.
            `Scenario.assumptions` has those that apply to a run.
        workload: The operations that clients request, or None for the store's operations.
        gossip: The kinds of messages with which the user's code maintains its member lists.
        positions: The functions that place peers and keys on the ring.
        fixed_settings: (setting, value) pairs for settings that must have exactly that value.
        store_delay: The number of ticks from the start of the last peer until the peers accept
            operations, or None if they do so at once.
        needs_fault_free_period: Whether liveness is required only in fault-free periods, because
            nothing is known about the peers' protocol.
        may_block: Whether an operation may have to wait, for example for a lock. This is assumed
            for any workload that a user has written.
        waiting: The kinds of operations that the workload's model may refuse, and that the peers
            may therefore keep waiting.
        reads_clock: Whether the code may read the time, so that a wrong clock can matter.
        shows_variables: Whether a peer's variables can be read before and after each handler.
        shows_rounds: Whether operations have known rounds, each decided by a quorum of replies.
        is_graded_as_both: Whether code with both member lists and a store gets the membership tests
            (MP1) as well as the store tests (MP2).
        writes_log: Whether the peers' code writes the dbg.log lines about members and results.
        is_remote: Whether the peers run in another process, which each tick has to wait for.
        may_borrow_lists: Whether a built-in membership protocol may replace the peers' own.
        missing_code: An error message if code is missing that this scenario would call, else empty.
        default_settings: (setting, value) pairs that replace the usual defaults for these peers.
        settle_ticks: The tick before which the group is still forming, and need not survive faults.
        tick_ms: The length of a tick in milliseconds on the peers' clocks, or None if their clocks
            count ticks.
        has_course_points: Whether the course's scenarios and points apply.
        unread: The settings that the peers ignore, each with a note for the user or "". The word
            `KEEP` is included if a restart restores no data.
        has_steps: Whether a crash can interrupt a handler at any of its sends.
        constants: The constants of the peers' code that a scenario can set, by name.
        check_choices: Raises `ScenarioError` if an argument of an action is not one of the values
            of its `Literal` type.
        liveness_forms: The form of each of the `eventualities`, such as "eventually_always".
        listed_properties: The `properties` if the author has listed them, and else nothing.
        checks_itself: Returns whether the author relies on exceptions, such as a failed `assert`,
            to find bugs.
    """

    name: str
    kind: PeerKind
    words: PeerWords
    operations: Sequence[str] | None
    properties: Sequence[str] | None
    invariants: Sequence[str]
    has_member_lists: bool
    needs_protocol: bool
    uses_ring: bool
    has_versions: bool
    has_message_sizes: bool
    interprets_values: bool
    uses_disk: bool
    relies_on_disk: bool
    may_crash: bool
    can_be_copied: bool
    messages: Sequence[str] | None = None
    eventualities: Sequence[str] = ()
    detects_within: tuple[int, int] | None = None
    flawed_conditions: Mapping[str, str] = {}
    recovery: Recovery = Recovery()
    assumptions: Assumptions = Assumptions()
    workload: "DeclaredWorkload | None" = None
    gossip: Sequence[str] = ()
    positions: Positions = OWN_POSITIONS
    fixed_settings: Sequence[tuple[str, int]] = ()
    store_delay: int | None = None
    needs_fault_free_period: bool = False
    may_block: bool = False
    waiting: frozenset[str] = frozenset()
    reads_clock: bool = True
    shows_variables: bool = False
    shows_rounds: bool = False
    is_graded_as_both: bool = True
    writes_log: bool = False
    is_remote: bool = False
    may_borrow_lists: bool = False
    missing_code: str = ""
    default_settings: Sequence[tuple[str, int]] = ()
    settle_ticks: int = 0
    tick_ms: int | None = None
    has_course_points: bool = True
    unread: Mapping[str, str] = {}
    has_steps: bool = False
    constants: NodeConstants = NodeConstants()
    check_choices: Callable[[Action], None] = accept_any_words
    liveness_forms: Sequence["LivenessForm"] = ()
    listed_properties: Sequence[str] = ()
    checks_itself: Callable[[], bool] = bool

    @property
    def has_clients(self) -> bool:
        """Whether the peers handle at least one kind of client operation."""
        return self.operations is None or bool(self.operations)

    def handles(self, kind: str) -> bool:
        """Return whether the peers handle client operations of this kind."""
        return self.operations is None or kind in self.operations


_STORE_WORDS = PeerWords(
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
    words=_STORE_WORDS,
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
