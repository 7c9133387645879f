"""Load a user's files or class as a `NodeCode`, which is one fixed version of a node.

Start with `code`, which defines `NodeCode`, and `files`, which finds a node by path or by name.
`frozen_class` handles classes from notebooks and scripts.
"""
