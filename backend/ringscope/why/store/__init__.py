"""What only the built-in store has to explain: rounds, replies and copies."""
