"""Decide whether the peers have survived the faults of a run, and who is to blame if not.

A violated property is a bug unless it has an exemption (`excuses`). `blame` applies the exemptions,
both for the failure search and for the verdict on a single run.

Start with `assessment`, which gives the answer for a single run as a `ToleranceReport`.
"""
