"""Layer 2, the code that each peer runs.

The built-in peers:

- `membership` (the course's MP1Node) maintains each peer's list of live members.
- `ring` turns such a list into the replicas of each key.
- `store` (the course's MP2Node) keeps the keys on those replicas.
- `old_rules` has earlier versions of these protocols, which only stored runs need.

Users' peers:

- `python` runs a subclass of `Node`.
- `cpp` runs a student's C++ solution.
- `programs` runs an ordinary Python program with sockets and threads.

Begin with `membership.gossip` or `store.node`. The built-in protocols do no I/O and read no clock.
The simulation calls them with the tick and the messages.
"""
