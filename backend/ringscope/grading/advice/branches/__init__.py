"""Find the condition or jump in a student's C++ that explains a diagnosed defect.

The `steps` package reports what did not happen, such as "peer 3 never removes peer 7". This package
finds the line that should have done it, and the branch that kept that line from running.

Start with `questions.py`, which lists the lines to examine for each defect. `trace.py` repeats the
run with probes. `control.py` searches the trace for a branch, and `values.py` for the source of a
value. `missing_step.py` and `wrong_step.py` decide whether the evidence is enough to blame a line.

For a wrong log line, the result is followed through the student's logging helpers to the code that
chose it.
"""
