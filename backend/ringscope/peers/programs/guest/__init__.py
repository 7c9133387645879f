"""A virtual operating system for one peer that runs a user's ordinary Python program.

This package runs in the peer's own process, in the user's Python, and imports nothing else from
Ringscope. It replaces low-level parts such as `_socket`, `select`, locks, threads, clocks and
randomness. Python's own `socket`, `queue`, `selectors` and `asyncio` run on top, almost unchanged.

The main types are `Peer`, `Scheduler` (threads and time) and `Network`. Start reading at `peer`.
"""
