"""Read a `dbg.log` that any program has written.

`log_file` reads the file, and `log_runs` splits it into runs. `records` parses the lines, and
`CourseLog` in `course_log` interprets them. `strict` has a rubric that is more accurate than the
course's scripts. Begin with `records`.
"""
