"""The replicated key-value store (the course's MP2Node), with quorums and repair.

The specification is docs/explanation/protocol.md. Begin with `node.KeyValueNode`, which passes each
of the `messages` to one of its parts:

- `coordinator` runs client operations, and `replica` stores copies and answers coordinators.
- `hand_over` decides when a new replica may answer, and `recovery` when to resume after an outage.
- `catch_up` sends a confirmed write to the replicas that missed it.
- `stabilisation` and `settling` repair copies in the background.
- `decommission` passes on the copies of a peer that leaves.

`legacy` keeps earlier versions of the protocol for stored runs, and `versions` lists them all.
`buggy_stores` has deliberately broken variants for teaching.
"""
