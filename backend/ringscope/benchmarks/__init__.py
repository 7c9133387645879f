"""The benchmarks that `ringscope bench` runs.

A benchmark is a function that takes a `Bench` and reports `Measurement`s to it. Start with `suite`,
which lists and runs all benchmarks, and `measure`, which defines these types and the targets. The
*reference* is the course's C++ program, against which some benchmarks compare Ringscope.
"""
