"""Find out why a student's solution lost points, and what to fix.

A *detector* is a function that takes a `LostCheck` and yields a `LossCause` for each problem that
it recognises. Those in `detectors` read only the log. Those in `steps` also use a `LiveRun`, which
is a recorded run of the student's code. `branches` then finds the line of C++ to change. Each cause
refers to a `Defect` from `defects`.

Start with `detectors.registry`, which lists all detectors, and `explain`, which calls them.
"""
