"""Decide whether the peers have survived the faults of a run."""
