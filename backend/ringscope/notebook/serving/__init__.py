"""The server behind `rs.serve`, which runs in a child process of the notebook's kernel.

In the kernel, `process` starts and stops that child, and `client` sends it requests. The child runs
`__main__`: the usual server, plus `cells`, which records the run that each cell's page shows.
"""
