"""Confirm the live points of a C++ solution with the course's own driver.

A *live* run uses Ringscope's driver and one seed. An *official* run does what the course does: it
builds the folder with `make` and runs its `Application`. The course takes its seed from the clock,
so several seeds are tried. If the two kinds of run disagree, the official runs count.

Start with `confirm.py`. It collects the runs in an `OfficialRuns`, uses `explanation.py` to find
the cause of lost points, and reports a `Confirmation`.
"""
