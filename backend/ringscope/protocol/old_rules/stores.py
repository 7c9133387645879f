"""The seam between today's store and the older ones: the node class of each rules number.

No other module of today's store imports `legacy`.
"""

from ringscope.protocol.old_rules.store6 import KeyValueNode6
from ringscope.protocol.old_rules.store7 import KeyValueNode7
from ringscope.protocol.old_rules.store8 import KeyValueNode8
from ringscope.protocol.old_rules.store9 import KeyValueNode9
from ringscope.protocol.old_rules.store10 import KeyValueNode10
from ringscope.protocol.old_rules.store11 import KeyValueNode11
from ringscope.protocol.store.node import KeyValueNode

#: The node classes, by the first rules number that uses them.
SOUND_STORES: dict[int, type[KeyValueNode]] = {
    6: KeyValueNode6,
    7: KeyValueNode7,
    8: KeyValueNode8,
    9: KeyValueNode9,
    10: KeyValueNode10,
    11: KeyValueNode11,
    12: KeyValueNode,
}
