"""Run work in several processes, for the command line and the library.

Begin with `map.map_parallel`, which distributes work over an executor such as `pool.ProcessPool`.
The server has its own worker processes.
"""
