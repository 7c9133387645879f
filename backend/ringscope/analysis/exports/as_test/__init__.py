"""Turn a run into a test: a `.conf` with expectations that every correct store meets.

A copy of the run would not do, because ring positions, timing and luck differ between stores.
`writer` has the entry point, and calls the other modules in this order:

1. `seen` computes the run, and records each action with its effect.
2. `portable` chooses the actions that every store can run, and `roles` names their peers.
3. `schedule` moves the actions apart, so that every store has time to react.
4. `promises` works out what a correct store must do in that timeline.
5. `deadlines` finds the conditions that the saved run has not met.
6. `trials` runs the test on two correct stores, to find expectations that do not hold.
"""
