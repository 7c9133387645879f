"""What every kind of peer declares: its `Capabilities`, and the `PeerWords` for it."""

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Literal, NamedTuple, TypeAlias

from ringscope.actions.action import Action
from ringscope.nodes.assumptions import Assumptions, Recovery
from ringscope.nodes.constants import NodeConstants
from ringscope.protocol.ring import OWN_POSITIONS, Positions

if TYPE_CHECKING:
    from ringscope.nodes.claims import LivenessForm
    from ringscope.workloads.declared import DeclaredWorkload

#: The built-in store, or the `language` of a user's code.
PeerKind: TypeAlias = Literal["store", "Python", "C++", "program"]


def accept_any_words(action: Action) -> None:
    """Do nothing; this is `Capabilities.check_choices` for peers without a workload."""


class PeerWords(NamedTuple):
    """The parts of sentences that depend on what the peers run, in the terms of that code.

    member_list: what a peer's view of the group is called.
    outcomes: by outcome other than a success, how a sentence about an operation goes on.
    no_answer: a clause that says that no peer has answered an operation.
    joins, leaves, returns_with_disk, returns_without_disk: what a peer does, as in "Peer 3 leaves".
    no_error: a sentence that says that their code has not failed.
    keeps_members: what their code does if it has its own member lists.
    replay: a sentence on how to play a finding of the failure search.
    official_grade: a sentence on where else they are graded; empty: nowhere.
    Ringscope no longer prints it, but programs written for release 0.11 can read it.
    power_cut: a sentence after a verdict that may rest on the power cut of `{line}`; empty: they
    cannot tell one from `KILL`.
    source, title: the file or folder of a user's code, and what that code is called.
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
    official_grade: str = ""
    source: str = ""
    title: str = ""
    power_cut: str = ""


class Capabilities(NamedTuple):
    """What the peers of a run offer.

    kind: the key of the few tables that choose code for them, such as their host.
    words: how sentences speak of them.
    operations: the kinds of client operations that they handle; None: all.
    properties: the names of those that they are meant to have; None: all.
    invariants: what their author states about them, in a sentence each.
    has_member_lists: each has a list of live members, so peers can join and leave.
    needs_protocol: a membership protocol of Ringscope has to keep these lists for them.
    uses_ring: the copies of a key belong on its replica set.
    has_versions: they report the versions of their copies; otherwise these are inferred.
    has_message_sizes: the sizes of their messages are known.
    interprets_values: they may compute with the values that clients write.
    uses_disk: they read their disk after a restart with `KEEP`.
    relies_on_disk: a restart without `KEEP` is a fault that they are not written for.
    may_crash: an error in their code can crash a peer in any of its turns.
    can_be_copied: a pickled copy continues exactly as they do, so checkpoints work.
    messages: the kinds of their messages; None: not known before a run.
    eventualities: what their author expects to become true.
    liveness_forms: the form of each of the `eventualities`.
    detects_within: the ticks in which one list, and all, have to drop a crashed peer, if stated.
    flawed_claims: by the name of its property, the cure for a claim that cannot be checked.
    recovery: when that, and answers to clients, are due.
    assumptions: what their author has declared; `Scenario.assumptions` has those in force.
    workload: what their clients ask; None: the operations of the store.
    gossip: the kinds of the messages that they send in the membership layer themselves.
    positions: where their ring puts peers and keys.
    fixed_settings: keys of a `.conf`, each with the only value that they can run with.
    store_delay: ticks from the start of the last peer until they take operations; None: at once.
    needs_calm: nothing is known of their protocol, so liveness is due only in calm periods.
    may_block: their workload is a user's own, so an operation may have to wait, as for a lock.
    waiting: the kinds of operations that its model may refuse, and so they may let wait.
    reads_clock: their code may look at the time, so that a wrong clock can matter.
    shows_variables: their variables can be read before and after each handler.
    has_steps: a crash can cut a handler short at any of its sends.
    shows_rounds: their operations have known rounds, each of which a quorum of replies decides.
    is_graded_as_both: if they have lists and a store, the tests of MP1 grade them besides MP2's.
    writes_log: they write the lines of dbg.log about members and results themselves.
    may_borrow_lists: a membership protocol of Ringscope may take the place of their own.
    missing_code: what to add, if they lack code that this scenario would call; else "".
    is_remote: they live in another process, which a tick has to wait for.
    default_settings: keys of a `.conf`, each with the value that it has for them unless it is set.
    settle_ticks: their group has no fault to bear before this tick, since it is still forming.
    tick_ms: the milliseconds that a tick has on their clocks; None: their clocks count ticks.
    has_course_points: the course's scenarios and points apply to them.
    make_error: returns why the course cannot build their code, which plays here; "" if it can.
    constants: those of their code that a scenario sets, by name.
    check_choices: raises `ScenarioError` if an action has a word outside its `Literal`.
    unread: the settings that they never read, each with a clause on what it still decides, if
    anything; and `KEEP`, with the reason, if no restart gives them anything back.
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
    flawed_claims: Mapping[str, str] = {}
    recovery: Recovery = Recovery()
    assumptions: Assumptions = Assumptions()
    workload: "DeclaredWorkload | None" = None
    gossip: Sequence[str] = ()
    positions: Positions = OWN_POSITIONS
    fixed_settings: Sequence[tuple[str, int]] = ()
    store_delay: int | None = None
    needs_calm: bool = False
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
    make_error: Callable[[], str] = str
    unread: Mapping[str, str] = {}
    has_steps: bool = False
    constants: NodeConstants = NodeConstants()
    check_choices: Callable[[Action], None] = accept_any_words
    liveness_forms: Sequence["LivenessForm"] = ()

    @property
    def has_clients(self) -> bool:
        """Whether they handle any client operation."""
        return self.operations is None or bool(self.operations)

    def handles(self, kind: str) -> bool:
        """Return whether they handle client operations of this kind."""
        return self.operations is None or kind in self.operations

    @property
    def uses_quorums(self) -> bool:
        """A field of release 0.9, which only told the kind."""
        return self.kind == "store"

    @property
    def follows_course(self) -> bool:
        """A field of release 0.9, which only told the kind."""
        return self.kind == "C++"
