"""Confirm the provisional points of a C++ solution by running it with the course's own program.

A *live* run uses Ringscope's driver (main program) and one seed. An *official* run builds the
submitted files with the course's framework and driver, `Application`. That takes its seed from
the clock, so several seeds are tried. If the two kinds of run disagree, the official runs count.

Start with `verdict.py`, which turns the `Evidence` into a `Confirmation`. `confirm.py` collects
that evidence, and `explanation.py` adds the cause of lost points to the advice.
"""
