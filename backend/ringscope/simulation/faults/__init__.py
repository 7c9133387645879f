"""Faults that can be injected into a run, such as crashes, message loss and partitions.

Each kind of fault is one class. Its syntax in a scenario, its form in the dashboard, its entry in
the manual and its wording in explanations are all derived from that class.

Start with `fault`, which has the base classes. `peers`, `network`, `messages` and `steps` define
the faults, and `registry` lists them and parses their lines.
"""
