"""Complete runs with their history and grade: live, saved as an HTML page, or part of a sweep.

Start with `RunEngine` in `engine`, which the server, the saved page and the notebook all use.
"""
