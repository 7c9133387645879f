"""Run protocols that users write in Python, in place of the built-in peers.

Start with `node`, which defines the base class `Node`, and `runner`, which calls its handlers.
`loading` turns the user's files into a `NodeCode`, `inspection` analyses that code, and `branches`
measures its coverage. The code of C++ solutions and of programs is a subclass of `NodeCode`.
"""
