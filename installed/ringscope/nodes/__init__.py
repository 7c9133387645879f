"""Nodes that users write: the class to derive from, where its code comes from, how it is run."""
