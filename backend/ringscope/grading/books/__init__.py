"""Keep the grades of a class in a grade book, and write them for staff, students and platforms.

A book is a list of hand-ins, which `HandInStore` keeps for the shell and for the server. All their
attempts are graded, and `counted_attempt` decides which one counts. `MarkSheet` combines that with
the staff's `Correction`s into a `FinalGrade` for each person and assignment. `GradeBook` adds the
details of graded programs, and `BookFolder` saves the book. `formats`, `platforms` and
`platform_tables` write the file formats.

A *log set* (`GradedLogSet`) is one submission's logs for one assignment, with their grade. A grade
is *in doubt* if it has no points until staff solve a problem.
"""
