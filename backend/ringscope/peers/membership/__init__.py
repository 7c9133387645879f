"""Membership protocols (the course's MP1Node), which keep each peer's list of live members.

Begin with `gossip`, the default protocol. `all_to_all` is a simpler alternative. `lists` has the
data structures and the rules that both share, and `joining` lets peers find each other. `registry`
maps names to protocols.

The protocols are compiled functions over rows of matrices, because plain objects were 34 to 66
times slower.
"""
