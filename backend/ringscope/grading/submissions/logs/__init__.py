"""Find, grade and replay the dbg.log files that students' programs have written.

`log_sets` finds the logs, and `evidence` groups them into a `LogSet` per student and assignment.
`grade` computes the points. `logged_run` and `replay` turn a log into a run for the dashboard.

Begin reading with `evidence`, and then `grade`.
"""
