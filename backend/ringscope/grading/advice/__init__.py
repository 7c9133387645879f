"""Find out why a student's solution lost points, and what to fix.

A *detector* is a function that takes a `LostCheck` and yields a `LossCause` for each problem that
it recognises. Most detectors read only the log. Those in `steps` also use a `LiveRun`, which is a
recorded run of the student's code. Each cause refers to a `Defect` from `defects.py`.

Start with `registry.py`, which lists all detectors, and `explain.py`, which calls them.
"""
