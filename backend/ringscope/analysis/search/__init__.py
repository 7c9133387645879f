"""The failure search: find a run that violates a guarantee, and shrink it to a small scenario.

1. A `SchedulePlan`, such as `RandomSchedules`, generates *schedules*: scenarios with faults and
   client operations. Each schedule uses one *fault class*, such as "loss" or "crash".
2. `search` runs the schedules and checks their properties. A `Violation` counts unless it has an
   *exemption* (see `checking.audit`), which means that the peers do not promise to avoid it.
3. The violating run is shrunk, and reported as a `Finding`, with the result that any run gets (see
   `results`). `Coverage` shows what was tested.

Start with `search`. Then read `parts`, which explains the *swarm*: the schedules that choose their
faults while the run is in progress. `profiles` has everything that depends on the kind of peer.
"""
