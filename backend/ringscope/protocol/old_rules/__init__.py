"""Earlier versions of the store, which stored runs need. `store.versions` selects among them.

Each version is a subclass of the next one, and overrides only what differs. So an edit of today's
store also reaches these stores. `tests/stored/test_golden_runs.py` fails if it changes them.
"""
