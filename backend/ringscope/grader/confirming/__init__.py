"""Confirm the provisional points of a C++ solution by running it with the course's own program.

A *live* run uses Ringscope's driver (main program) and one seed. An *official* run builds the
folder with `make` and runs the course's own driver, `Application`. The course takes its seed from
the clock, so several seeds are tried. If the two kinds of run disagree, the official runs count.

Start with `confirm.py`. It collects the runs in an `OfficialRuns`, uses `explanation.py` to find
the cause of lost points, and reports a `Confirmation`.
"""
