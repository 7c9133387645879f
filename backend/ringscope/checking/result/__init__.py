"""The result of a run or a grading: Passed, Failed or Not decided.

Start with `decision`, which decides the result. `run_verdict` collects the checks of one run, and
`campaign` those of several scenarios. `text` puts the result into words for every interface.
"""
