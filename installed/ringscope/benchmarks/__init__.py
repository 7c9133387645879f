"""Benchmarks, run by `ringscope bench`."""
