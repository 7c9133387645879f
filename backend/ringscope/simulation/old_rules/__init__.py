"""The hosts that run the stores in `protocol.store.legacy`, where today's host cannot."""
