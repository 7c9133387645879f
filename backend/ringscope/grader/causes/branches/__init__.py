"""Name the condition or jump in a student's C++ that explains a broken link.

A link says what did not happen, such as "peer 3 never removes peer 7". This package finds the line
that should have done it, and the branch that kept that line from running.

Start with `questions.py`, which says for each defect which lines to look at. `trace.py` repeats the
run with probes, `control.py` searches the trace for the branch, and `advice.py` puts it in words.
"""
