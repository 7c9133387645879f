"""Examine a run beyond its result: explain it, narrate it, export it, or search for a failing run.

- `why` explains one event, and proves a cause by repeating the run without that cause.
- `search` finds a run that violates a guarantee, and shrinks it.
- `lessons` loads the lessons that authors write, and `stories` generates one from any run.
- `exports` writes a run in the formats of other programs.
- `runs` combines a run with its history and grade, for the server and the notebook.
"""
