"""Run ordinary Python programs, with sockets and threads, as simulated peers.

Start with `program`, whose class `Program` users derive from. `code` loads such a class, and
`trial` measures its timing. `runner` and `incarnation` drive one peer, which has its own process
(see `machine`). The package `guest` runs inside that process.
"""
