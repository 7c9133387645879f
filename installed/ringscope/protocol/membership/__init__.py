"""Membership protocols, one a file; `lists` has what they share, `registry` their names."""
