"""The course's official grading rules.

The course grades a program by searching its `dbg.log` with two shell scripts: one for membership
(MP1) and one for the key-value store (MP2). This package gives the same points as those scripts.

Start with `official`, which selects and applies the rules. `debug_log` writes the log of a run, and
`report` defines the types `Check`, `Section` and `Report`.
"""
