"""Find, run and grade the work of students.

For the work of a class, `logs` grades log files, and `programs` builds and runs code in a sandbox.

For one student's code, `current_grade` gives the points of the live runs and the defect to fix
next. `official_runs` confirms the points of C++ with the course's own main program.
"""
