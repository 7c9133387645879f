"""Build and run students' programs in sandboxes, and measure how often they pass.

`discovery` finds each student's `Submission`. A `Batch` builds and runs the submissions, using
`program` for each step and `sandbox` for isolation. `program_grade` combines the runs of one
submission into a `ProgramGrade`.

Begin reading with `batch`.
"""
