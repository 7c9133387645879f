"""Excuses: why a violation of a property may break no guarantee.  `table` has them all.

An excuse is as narrow as its reason: it belongs to a key or to some peers, and ends with that
reason.  Its evidence is read from the events of a run, and only after a violation.
"""
