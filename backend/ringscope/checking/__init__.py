"""Decide from the events of a run whether it has passed.

The events go through these packages:

1. `history` derives what happened: operations, member lists and the copies of keys.
2. `properties` checks rules such as durability after each tick.
3. `audit` measures the harm that faults have done, and decides whether it is a bug.
4. `course` writes the course's `dbg.log`, and gives the points of the course's scripts.
5. `result` combines all of this into Passed, Failed or Not decided.
"""
