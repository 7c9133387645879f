"""Faults: each is one class, from which its line, form, manual and explanations follow.

`network` and `peers` define them, `registry` lists them, `fault` has their base classes.
"""
