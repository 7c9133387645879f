"""What only users' code has to explain: the calls of its handlers, and its claims."""
