"""Run a student's unchanged C++ solution for the course's framework as the peers of a run.

`folder` reads the student's files, and `build` links them with the *driver*, a C++ program in
`driver/` that replaces the course's `Application`, `EmulNet` and `Log`. `process` runs the result,
and `peer` turns its output into events. `simulation.hosts.cpp_host` decides what to call.

The main types are `CppCode` (a solution) and `CppPeer`. Start reading at `code` and `wire`.
"""
