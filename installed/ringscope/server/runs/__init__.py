"""Runs that can be watched: computed, paced, looked back at, branched, compared and asked why."""
