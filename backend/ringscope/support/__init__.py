"""Helpers that know nothing of peers, runs or grades. Every other package may import them.

- `system` hides the differences between Linux, macOS and Windows.
- `kernel` compiles inner loops to machine code.
- `parallel` runs work in several processes.
- `intake` reads the files, archives and values that users enter.
"""
