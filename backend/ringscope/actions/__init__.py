"""Actions are the `AT` lines of a scenario's timeline: client operations and faults.

Each kind of action is one class. Start reading with `operations`, which has the client operations.
`action` derives the syntax of a line from a class, using the field types in `param_types`. The
faults are in `ringscope.simulation.faults`.
"""
