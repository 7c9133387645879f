"""The hosts and member lists that run `peers.old_rules` and old programs, for stored runs.

The number in a name is the last rules number that the code applies to. `hosts.host_class` and
`hosts.host.get_lists_class` select these classes, and import them only for an old run.
"""
