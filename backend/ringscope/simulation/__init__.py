"""Layer 3, the application: runs the peers through a scenario, tick by tick.

`scenario` parses a `.conf`, and `faults` defines the faults that it can contain.

Start reading with `cluster`, whose `Cluster.step` computes one tick and returns its events. Then
read `inputs`, whose `RunInputs` defines a run and is the usual way to execute it. The cluster
reaches the peers' code only through a `Host` (see `hosts`). `rerun` recomputes past ticks, and
`snapshot` describes one tick for the dashboard.

To advance a run step by step, with its history and grade, use `analysis.runs.engine.RunEngine`.

The course's program crashes or hangs with fewer than 7 or more than 165 peers. It prints addresses
above 127 as negative numbers, and rounds the probability of loss down to a whole percent. We copy
none of these flaws.
"""
