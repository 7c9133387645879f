"""Confirm the provisional points of a C++ solution by running it with the course's own program.

A *live* run uses Ringscope's driver (main program) and one seed. An *official* run builds the
submitted files with the course's framework and driver, `Application`. That takes its seed from
the clock, so several seeds are tried. If the two kinds of run give other points, the official runs
count.

Nothing here decides a result. `confirm.py` collects the `Evidence`, and `reports.py` puts it into
the reports, from which `checking/result` decides. `explanation.py` adds advice on lost points.
"""
