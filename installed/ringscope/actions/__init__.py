"""Actions: client operations and faults, each one class and one line of the timeline."""
