"""Confirm the live points of a C++ solution with the course's own driver.

A live run uses Ringscope's driver and one seed. The course builds the folder with `make`, runs its
`Application`, and takes a seed from the clock. The two can disagree, and then the course is right.

Start with `confirm.py`. It makes the runs of `official_runs.py`, lets `explanation.py` find the
cause of lost points, and reports a `Confirmation` from `result.py`.
"""
