"""Keep the grades of a class in a grade book, and write them for staff, students and platforms.

Start with `mark_sheet`. Its `MarkSheet` combines the graded submissions with the staff's
`Correction`s into a `FinalGrade` for each person and assignment. `GradeBook` adds the details of
graded programs, and `BookFolder` saves the book. `formats`, `platforms` and `platform_tables` write
the file formats.

A *log set* (`GradedLogSet`) is one submission's logs for one assignment, with their grade. A grade
is *in doubt* if it has no points until staff solve a problem.
"""
