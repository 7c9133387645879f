"""The Python code that runs in the static site's web worker, under Pyodide.

Begin with `start`, which replaces the modules that a browser lacks and then imports `engine`. The
module `bridge` is JavaScript, and is provided by `frontend/src/site/worker.ts`.
"""
