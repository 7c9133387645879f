"""Diagnose lost points by following one heartbeat or one operation through a recorded run.

Each passes through a chain of steps (`Link`), such as sent, stored and logged. This package reports
the first step that failed. The finding states what was observed at that step. A cause gets a single
reason only if it is proven. A guess is listed with its alternatives, or left out.

Start with `heartbeat.py` for the membership tests and `operation.py` for the store tests.
"""
