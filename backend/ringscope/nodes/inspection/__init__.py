"""Finds out what a node's code does: which services it uses, and what its peers share."""
