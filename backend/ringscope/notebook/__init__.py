"""The Python library behind `import ringscope as rs`, for notebooks and scripts.

Start with `run`, which defines `load`, `run` and the `Run` class. `sweep` measures and grades many
runs, `hunt` searches for failures, and `dashboard` shows the live dashboard in a notebook, from
the server in `serving`.
"""
