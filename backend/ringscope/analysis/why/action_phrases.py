"""Describe an injected action as a *deed*: words that follow "you", as in "crashed peer 3"."""

from ringscope.actions.action import Action
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.network import Cut
from ringscope.simulation.faults.peers import Join
from ringscope.support.phrasing import name_peers


def peers_of(action: Action) -> tuple[int, ...]:
    """Return the peers that an action affects. Unlike `Action.peers`, this covers `JOIN` too."""
    return (action.peer,) if isinstance(action, Join) else action.peers


def deed_before_peers(fault: Fault) -> str:
    """Return the verb phrase with which a user's fault is described, without the peers.

    For `FAIL 3`, described as "you crashed peer 3", this is `crashed`. Returns an empty string if
    the description does not end with a list of peers.
    """
    if isinstance(fault, Cut) and fault.links.both and fault.links.others:
        return "cut off"
    is_followed = "peer" in vars(fault) and "{peer}" not in fault.deed
    return fault.deed.format_map(vars(fault)) if is_followed else ""


def deed_of(action: Action, is_undone: bool = False) -> str:
    """Describe an action in words that follow "you", such as `crashed peer 3`.

    With `is_undone`, return the form that follows "Had you not".
    """
    if not isinstance(action, Fault):
        return f"sent {action.text}"
    if deed := deed_before_peers(action):
        if is_undone and action.undone:
            deed = action.undone
        return f"{deed} {name_peers(peers_of(action))}"
    return action.format_sentence(action.deed) or f"injected {action.text}"
