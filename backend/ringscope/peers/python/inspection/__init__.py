"""Analyse a node's code: which features it uses, and whether it can break determinism.

`feature_use` detects the use of `members`, `replicas` and `disk`. `shared` finds state that all
peers share, and `outside` detects real clocks and unseeded randomness. `complaints` turns these
findings into messages.
"""
