"""The static site: the server's commands in a web worker, under Pyodide.

`build` writes the folder.  The modules of `browser` run in the worker, beginning with `start`.
"""
