"""The peer-to-peer layer: membership protocols and the key-value store, as pure functions of a
tick.
"""
