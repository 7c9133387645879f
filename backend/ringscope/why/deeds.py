"""What a person did by injecting an action, in words that follow "you"."""

from ringscope.actions.action import Action
from ringscope.faults.fault import Fault
from ringscope.faults.network import Cut
from ringscope.faults.peers import Join
from ringscope.phrasing import name_peers


def peers_of(action: Action) -> tuple[int, ...]:
    """Return the peers that an action is about; unlike `Action.peers`, also one that is new."""
    return (action.peer,) if isinstance(action, Join) else action.peers


def deed_before_peers(fault: Fault) -> str:
    """Return `crashed` for `FAIL 3`; empty if the words of a fault are not followed by peers."""
    if isinstance(fault, Cut) and fault.links.both and fault.links.others:
        return "cut off"
    is_followed = "peer" in vars(fault) and "{peer}" not in fault.deed
    return fault.deed.format_map(vars(fault)) if is_followed else ""


def deed_of(action: Action, is_undone: bool = False) -> str:
    """Return, for example, `crashed peer 3`; is_undone: it is to follow `Had you not`."""
    if not isinstance(action, Fault):
        return f"sent {action.text}"
    if deed := deed_before_peers(action):
        return f"{(is_undone and action.undone) or deed} {name_peers(peers_of(action))}"
    return action.format_sentence(action.deed) or f"injected {action.text}"
