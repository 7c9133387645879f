"""The operating system of one peer that runs an ordinary Python program.

This package runs in the peer's own process, in the user's Python, and imports nothing of Ringscope.
It replaces only the bottom: `_socket`, `select`, locks, the start of threads, clocks and chance.
Python's own `socket`, `queue`, `selectors` and `asyncio` run on that unchanged.  Start with `peer`.
"""
