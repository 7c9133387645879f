"""Find the condition or jump in a student's C++ that explains a diagnosed defect.

The `links` package reports what did not happen, such as "peer 3 never removes peer 7". This package
finds the line that should have done it, and the branch that kept that line from running.

Start with `questions.py`, which lists the lines to examine for each defect. `trace.py` repeats the
run with probes, `control.py` searches the trace for the branch, and `advice.py` describes it.
"""
