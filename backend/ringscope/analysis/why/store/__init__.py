"""Explain operations on the built-in store by their rounds, replies and copies.

Start with `rounds`, which records the rounds of an operation, and `store_outcome`, which builds the
explanation. `missing_replies` covers timeouts and slow operations, and `missed_write` covers wrong
answers.
"""
