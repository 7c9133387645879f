"""Run slow work, such as gradings and failure searches, without blocking the server.

- A `Task` is a call of a generator function that can be sent to another process.
- The `WorkerPool` runs each task in a worker process or, if it is small, in the server process.
- A *job* is work that continues after its request has ended. Clients poll it by its id. `Jobs` is
  the base class that tracks jobs.

Start reading with `task`, `worker_pool` and `job`. `hunts` is a short example that uses all three.
"""
