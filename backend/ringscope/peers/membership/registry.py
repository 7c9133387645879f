"""The membership protocols, by the name that a scenario's `MEMBERSHIP` setting uses."""

from dataclasses import replace

from ringscope.peers.membership import all_to_all, gossip
from ringscope.peers.membership.lists import MembershipProtocol

_MODULES = (
    gossip,
    all_to_all,
)
PROTOCOLS: dict[str, MembershipProtocol] = {
    module.PROTOCOL.name: module.PROTOCOL for module in _MODULES
}
#: With `NODE`, no built-in protocol runs, because users' nodes maintain the lists themselves. They
#: get as much time to recover as gossip does.
PROTOCOLS["NODE"] = replace(gossip.PROTOCOL, name="NODE", about="each node keeps its own list")
