"""Diagnose lost points by following one heartbeat or one operation through a recorded run.

A heartbeat or an operation passes through a chain of steps (`Link`), such as sent, stored and
logged. This package reports the first step that failed, and what was observed there. It gives a
single reason for the failure only if that reason is proven. Otherwise it lists several or none.

Start with `heartbeat.py` for the membership tests and `operation.py` for the store tests.
"""
