"""Layer 2, the protocols that each built-in peer runs.

`membership` (the course's MP1Node) maintains each peer's list of live members. `ring` turns such a
list into the replicas of each key. `store` (the course's MP2Node) keeps the keys on those replicas.
Begin with `membership.gossip` or `store.node`.

The code does no I/O and reads no clock. The simulation calls it with the tick and the messages.

Stored runs need older rules. These are in `old_rules`, which the other modules do not import.
"""
