"""Live runs: advance simulations in the background and stream their state to browsers.

A request finds or starts a `Session` through the `RunManager`. While the session is running, a
background task computes its ticks at the speed that a `Pacer` sets. Independently, the
`Broadcaster` sends the latest state to the run's viewers, as a *frame*.

Past states are not stored. Runs are deterministic, so `tasks` answers questions about the past by
computing the run again. A *large* run (see `limits.is_large`) is computed in a worker process, and
any other run in the server process.

Start reading with `session`, then `manager` and `broadcast`.
"""
