"""The node classes of the old stores, with and without a deliberate bug."""

from ringscope.peers.old_rules.store6 import KeyValueNode6
from ringscope.peers.old_rules.store7 import KeyValueNode7
from ringscope.peers.old_rules.store8 import KeyValueNode8
from ringscope.peers.old_rules.store9 import KeyValueNode9
from ringscope.peers.old_rules.store10 import KeyValueNode10
from ringscope.peers.old_rules.store11 import KeyValueNode11
from ringscope.peers.store.buggy_stores import BUGGY_STORES
from ringscope.peers.store.node import KeyValueNode

_SOUND_STORES: dict[int, type[KeyValueNode]] = {
    6: KeyValueNode6,
    7: KeyValueNode7,
    8: KeyValueNode8,
    9: KeyValueNode9,
    10: KeyValueNode10,
    11: KeyValueNode11,
}
#: The node classes, by the name of the store and then by the rules number.
OLD_STORES = {"SOUND": _SOUND_STORES} | {
    name: {rules: case.node_class(sound, globals()) for rules, sound in _SOUND_STORES.items()}
    for name, case in BUGGY_STORES.items()
}
