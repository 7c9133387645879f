"""The replicated key-value store (the course's MP2Node), with quorums and repair.

The specification is docs/explanation/protocol.md. Begin with `node.KeyValueNode`, which passes each
of the `messages` to one of its parts:

- `coordinator` runs client operations, and `replica` stores copies and answers coordinators.
- `hand_over` decides when a new replica may answer, and `recovery` when to resume after an outage.
- `catch_up` sends a confirmed write to the replicas that missed it.
- `stabilisation` and `settling` repair copies in the background.
- `decommission` passes on the copies of a peer that leaves.

`buggy_stores` has deliberately broken variants for teaching.

Each entry below gives our term, its source in the literature, and how Ringscope differs:

- query, write, write-back (`coordinator`): The two phases of ABD (Attiya, Bar-Noy and Dolev). ABD
  calls a version a tag. Here: A read skips the second phase if a quorum agrees.
- promise, preempt (`replica`): Prepare and accept in CASPaxos (Rystsov). CASPaxos calls a version a
  ballot. Here: Reads and refusals normally get no promise. Updates share promises.
- repair (`settling`, `coordinator`): CASPaxos with the identity function. Here: A repair uses the
  smallest possible ballot, because ballots also decide which side wins after a partition.
- catch-up (`catch_up`): Hinted handoff in Dynamo. Here: The coordinator keeps the write only in
  memory, and for 18 ticks.
- contested copy (`replica`): None. In Paxos, values arrive only in accept messages. Here:
  Stabilisation also delivers values.
- hand-over (`hand_over`): Reconfiguration in RAMBO (Lynch and Shvartsman). Here: The configuration
  is not chosen by consensus. A new replica trusts its member list, and waits for all old replicas
  in that list.
- last members (`recovery`): The last process to fail (Skeen). Here: The store also continues if
  fewer than a quorum of peers are missing.
- stabilisation (`stabilisation`): Anti-entropy in Dynamo. Here: One digest replaces the Merkle
  tree. Concurrent versions are not kept.
"""
