"""Earlier versions of the store and of the membership protocols, which stored runs need.

The number in a name is the last rules number that the code applies to. `stores` has the node class
for each number, and `simulation.old_rules` runs these classes.

Each store is a subclass of a later one, and overrides only what differs. So an edit of today's
store also reaches these stores. `tests/stored/test_golden_runs.py` fails if it changes them.
"""
