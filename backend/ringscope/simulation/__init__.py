"""Layer 3, the application: runs the peers through a scenario, tick by tick.

Start reading with `cluster`, whose `Cluster.step` computes one tick and returns its events. Then
read `inputs`, whose `RunInputs` defines a run and is the usual way to execute it. The cluster
reaches the peers' code only through a `Host` (see `hosts`). `rerun` recomputes past ticks, and
`snapshot` describes one tick for the dashboard.
"""
