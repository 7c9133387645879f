"""What happened in a run, derived from its events."""
