"""The membership protocols by their names in `MEMBERSHIP`."""

from dataclasses import replace

from ringscope.protocol.membership import all_to_all, gossip
from ringscope.protocol.membership.lists import MembershipProtocol

PROTOCOLS: dict[str, MembershipProtocol] = {
    protocol.name: protocol for protocol in (gossip.PROTOCOL, all_to_all.PROTOCOL)
}
#: No protocol of ours: users' nodes keep the lists, and get the time to recover that gossip has.
PROTOCOLS["NODE"] = replace(gossip.PROTOCOL, name="NODE", about="each node keeps its own list")
