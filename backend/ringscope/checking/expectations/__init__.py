"""Compare a run with what its scenario expects, and evaluate the conditions of lessons.

`state` follows a run, `facts` evaluates a condition in that state, and `tracker` turns each
`EXPECT` of a scenario into a check. `simulation.scenario.expectations` has the syntax.
"""
