"""Measure the branch coverage of a user's node.

Start with `probes`, which instruments the syntax tree. `recorder` switches the instrumented code on
and off, and `gaps` reports the lines and conditions that no run has covered.
"""
