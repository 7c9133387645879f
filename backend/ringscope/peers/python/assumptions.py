"""The fault model of a node: which faults it is written for, and how soon it must recover."""

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, fields, replace
from typing import Any, Literal, NamedTuple

from ringscope.support.phrasing import peer_set, pluralize, verb


@dataclass(frozen=True, kw_only=True, repr=False)
class Assumptions:
    """The faults that a node is written for. Set `assumes = rs.Assumptions(...)` in its class.

    By default, every fault may happen. The failure search stays within the assumptions. A run that
    breaks an assumption reports this, and does not blame the node for anything that happens later.

    Attributes:
        loss: If False, no message to a running peer is lost, so no link is cut either.
        duplication: If False, no message arrives twice.
        reordering: If False, messages from one peer to another arrive in the order they were sent.
        delay: The maximum number of ticks that a message is late or a peer is paused.
        crashes: The maximum number of crashed peers that are down at once, or `"minority"`.
        power_cuts: If False, only a program's process crashes, as with `KILL`, never its machine.
        restarts: If False, a peer that has crashed stays down.
        partial_steps: If False, handlers are atomic, so no peer crashes in the middle of one.
        skew: The maximum number of ticks by which a clock is wrong.
        peers: The size of the group, or a pair (minimum, maximum). The maximum may be None.
        reliable: The peers that never crash or leave, such as `[1]`. They may still be slow or cut
            off from the others.
    """

    loss: bool = True
    duplication: bool = True
    reordering: bool = True
    delay: int | None = None
    crashes: int | Literal["minority"] | None = None
    power_cuts: bool = True
    restarts: bool = True
    partial_steps: bool = True
    skew: int | None = None
    peers: int | tuple[int, int | None] | None = None
    reliable: Collection[int] = ()

    def __post_init__(self) -> None:
        for name, value in vars(self).items():
            if expected := _expected(name, value):
                from ringscope.support.tracebacks import brief

                raise brief(ValueError(f"the assumption {name} must be {expected}, not {value!r}"))
        # Assumptions are used as cache keys, so the user's list has to become a tuple.
        object.__setattr__(self, "reliable", tuple(sorted(set(self.reliable))))

    def __repr__(self) -> str:
        shown = vars(self) | {"reliable": list(self.reliable)}
        values = (f"{name}={shown[name]!r}" for name in self.declared)
        return f"rs.Assumptions({', '.join(values)})".replace("'", '"')

    @property
    def declared(self) -> list[str]:
        """The names of the assumptions that differ from their defaults."""
        return [field.name for field in fields(self) if getattr(self, field.name) != field.default]

    def without(self, names: Collection[str]) -> "Assumptions":
        """Return a copy in which the named assumptions are reset to their defaults."""
        dropped: dict[str, Any] = {
            field.name: field.default for field in fields(self) if field.name in names
        }
        return replace(self, **dropped)

    def most_crashed(self, peers: int) -> int:
        """Return how many crashed peers may be down at once in a group of size `peers`."""
        if self.crashes is None:
            return peers
        return (peers - 1) // 2 if self.crashes == "minority" else self.crashes

    def nearest_size(self, peers: int) -> int:
        """Return the allowed group size that is closest to `peers`."""
        least, most = self._sizes
        return max(least, min(peers, most or peers))

    def describe(self, name: str) -> str:
        """Return the declared assumption `name` in words, such as "no message is lost"."""
        match name:
            case "delay" if self.delay:
                return f"no message or peer is more than {pluralize(self.delay, 'tick')} late"
            case "crashes" if self.crashes == "minority":
                return "only a minority of the peers is down at a time"
            case "crashes" if self.crashes:
                are = "peer is" if self.crashes == 1 else "peers are"
                return f"at most {self.crashes} {are} down at a time"
            case "skew" if self.skew:
                return f"no clock is wrong by more than {pluralize(self.skew, 'tick')}"
            case "reliable":
                crash = verb(len(self.reliable), "crashes or leaves", "crash or leave")
                return f"{peer_set(self.reliable)} never {crash}"
            case "peers":
                least, most = self._sizes
                if most is None:
                    return f"the group has at least {pluralize(least, 'peer')}"
                if most == least:
                    return f"the group has {pluralize(least, 'peer')}"
                return f"the group has {least:,} to {most:,} peers"
        return _NEVER[name]

    @property
    def _sizes(self) -> tuple[int, int | None]:
        if isinstance(self.peers, int):
            return self.peers, self.peers
        return self.peers or (1, None)


#: The names of all assumptions, in the order in which messages list them.
ASSUMPTION_NAMES = tuple(field.name for field in fields(Assumptions))

_NEVER = {
    "loss": "no message is lost",
    "duplication": "no message arrives twice",
    "reordering": "messages from one peer to another arrive in order",
    "delay": "no message or peer is late",
    "crashes": "no peer crashes",
    "power_cuts": "no machine loses power",
    "restarts": "a crashed peer stays down",
    "partial_steps": "no peer crashes in the middle of a step",
    "skew": "all clocks are right",
}


def choose_crash(assumed: Assumptions, peers: int) -> int | None:
    """Return the peer to crash in a default scenario, or None if no peer may crash."""
    candidates = [peer for peer in range(1, peers + 1) if peer not in assumed.reliable]
    if not candidates or not assumed.most_crashed(peers):
        return None
    return candidates[:4][-1]  # The fourth candidate, or the last if there are fewer.


def _expected(name: str, value: Any) -> str:
    """Describe the valid values of the assumption `name`, or return "" if `value` is valid."""
    if name in ("loss", "duplication", "reordering", "power_cuts", "restarts", "partial_steps"):
        is_valid = type(value) is bool
        expected = "False (it never happens) or True (it may happen)"
    elif name == "reliable":
        is_list = type(value) in (list, tuple, set, frozenset, range)
        is_valid = is_list and all(_is_int_at_least(peer, 1) for peer in value)
        expected = (
            "a list of peers that never crash, such as [1] (for a network that loses no messages, "
            "write loss=False)"
        )
    elif value is None:
        return ""
    elif name == "crashes":
        is_valid = _is_int_at_least(value, 0) or value == "minority"
        expected = 'a number of peers such as 0, or "minority"'
    elif name == "peers":
        is_valid = _is_int_at_least(value, 1) or _is_size_range(value)
        expected = "a number of peers, or a minimum and a maximum such as (3, 7) or (3, None)"
    else:
        is_valid = _is_int_at_least(value, 0)
        expected = "a number of ticks such as 0"
    return "" if is_valid else expected


def _is_int_at_least(number: object, least: int) -> bool:
    return type(number) is int and number >= least


def _is_size_range(value: object) -> bool:
    if type(value) is not tuple or len(value) != 2:
        return False
    least, most = value
    return _is_int_at_least(least, 1) and (most is None or _is_int_at_least(most, least))


def assumptions_of(
    name: str,
    members: Mapping[str, Any],
    module_globals: Mapping[str, Any],
    is_used: Callable[[str], bool],
    notes: list[str],
) -> Assumptions:
    """Return the assumptions that a node class declares, or the defaults if it has none.

    The declaration is a class attribute whose value is an `Assumptions`, normally `assumes`.

    Args:
        name: The name of the node, for warnings.
        members: The attributes and methods of the class.
        module_globals: The globals of the file that defines the class.
        is_used: Returns whether the code of the class uses a given name.
        notes: A warning is appended if something looks like a declaration but has no effect.
    """
    found = [
        value for value in (members.get("assumes"), *members.values()) if type(value) is Assumptions
    ]
    if found:
        return found[0]
    if is_used("Assumptions") or any(type(var) is Assumptions for var in module_globals.values()):
        notes.append(
            f"{name}: the Assumptions object is in the wrong place, so it has no effect; write "
            "assumes = rs.Assumptions(...) in the class, outside its methods"
        )
    elif "assumes" in members and not is_used("assumes"):
        notes.append(
            f"{name}: the attribute `assumes` has no effect, because it is not an Assumptions "
            "object; write for example assumes = rs.Assumptions(loss=False, crashes=0)"
        )
    return Assumptions()


class Recovery(NamedTuple):
    """When the nodes have to recover from faults. See `Node.tolerates` and `Node.recovers_within`.

    Attributes:
        tolerates: How many peers may be down while the others recover: a number, or `"minority"`.
        ticks: The time allowed for recovery, or None for the default.
        is_measured: Whether `ticks` was measured in a trial run instead of declared by the user.
        is_strict: Whether the nodes also have to stay recovered. This is False for C++, and for
            runs that use an older version of the simulation's rules.
    """

    tolerates: int | str = 0
    ticks: int | None = None
    is_measured: bool = False
    is_strict: bool = False

    @property
    def has_hard_deadline(self) -> bool:
        """Whether the user has set a deadline for recovery, and missing it is a violation."""
        return self.is_strict and self.ticks is not None and not self.is_measured

    @property
    def is_for_one_size(self) -> bool:
        """Whether the node tolerates a fixed number of failed peers, rather than a minority.

        A number above 0 suits only one group size: 2 failures are fine for 5 peers, but not for 3.
        """
        return isinstance(self.tolerates, int) and self.tolerates > 0

    def may_be_down(self, peers: int) -> int:
        """Return how many of `peers` peers may be down while the others still have to recover."""
        most = self.tolerates if isinstance(self.tolerates, int) else (peers - 1) // 2
        return min(most, peers - 1)
