"""Layer 3, the application: runs the peers through a scenario, tick by tick.

Start reading with `cluster`, whose `Cluster.step` computes one tick and returns its events. Then
read `inputs`, whose `RunInputs` defines a run and is the usual way to execute it. The cluster
reaches the peers' code only through a `Host` (see `hosts`). `rerun` recomputes past ticks, and
`snapshot` describes one tick for the dashboard.

`RunInputs.run` passes a run's events to observers once, and `RunInputs.rerun` looks at past ticks
or repeats the run without one of its faults. To advance a run step by step, with its history and
grade, use `analysis.runs.engine.RunEngine`. `checking.result.run_verdict.RunChecker` gives the
verdict on a run.
"""
