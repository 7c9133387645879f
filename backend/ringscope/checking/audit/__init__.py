"""Decide whether the peers have survived the faults of a run, and who is to blame if not.

A violated property is a bug unless it has an exemption (`exemptions`). `blame` applies the
exemptions, both for the failure search and for the verdict on a single run.

Start with `assessment`, which gives the answer for a single run as a `ToleranceReport`:

1. `record` keeps the run's events, and `episodes` groups the faults that a user has added.
2. `key_audit` reads every key in a discarded copy of the run.
3. `harm` collects the violations, damaged keys and missing answers in a period.
4. `attribution` compares that harm with a control, which is the run without the user's faults.
5. `earlier_bugs` adds a bug that a later write or fault has hidden.
6. Without harm, `survival` decides whether there is enough evidence.

`saved_states` and `known_answers` keep each episode from repeating the work of the earlier ones.
"""
