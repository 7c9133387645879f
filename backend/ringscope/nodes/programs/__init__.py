"""Ordinary Python programs as peers.  `program` has what users write; `guest` runs in a peer."""
