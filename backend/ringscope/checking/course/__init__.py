"""The course's official grading, and the verdict on a run.

The course grades a program by searching its `dbg.log` with two shell scripts: one for membership
(MP1) and one for the key-value store (MP2). This package gives the same points as those scripts.

Start with `official`, which selects and applies the rules. `report` defines the result types
`Check`, `Section` and `Report`. `run_verdict` collects the checks of a run,
`checking.result.decision` decides whether it has passed, and `checking.result.text` puts that into
words.
"""
