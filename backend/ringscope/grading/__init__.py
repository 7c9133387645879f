"""Grade the work that students hand in. The rules for a single run are in `ringscope.checking`.

This package has three jobs:

1. `submissions` finds, builds, runs and grades logs and programs.
2. `advice` explains why points were lost, and what to fix next.
3. `books` keeps the grades of a class, and writes them for staff, students and platforms.

They rely on `dbg_log`, which parses a student's log, and on `students`, which finds the owner of
each file. `autograder` packs all of this for a platform such as Gradescope.
"""
