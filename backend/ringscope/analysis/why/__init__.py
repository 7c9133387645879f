"""Explain why something happened in a run, such as a timeout or a violated property.

A query (see `queries`) returns an `Explanation`: a short answer, and the steps from the root causes
to the effect. Each sentence comes from a typed fact (see `facts`). A root cause is a scenario line
that the effect needs. It is proven by running the scenario again without that line (see
`minimal_causes`). The packages `store` and `nodes` cover the built-in store and users' code.

Start with `operation`, which explains the outcome of one client operation.

A trace can miss a fault that had an indirect effect. So *Why?* also tests the remaining faults one
by one: it repeats the run without the fault, and reports the fault if the result changes. But
without a fault, random message loss can hit different messages, and this alone can change the
result. In such a case, *Why?* says that the change "may be a coincidence".
"""
