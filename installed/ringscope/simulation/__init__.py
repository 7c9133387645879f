"""The simulation: all peers of a run, the network between them, and the clock."""
