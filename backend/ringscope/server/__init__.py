"""The server behind the dashboard, with a REST API and a Socket.IO API.

- `web` receives requests with Flask and passes them to commands.
- `commands` has one function for each request that a client can make.
- `runs` advances live runs in the background and sends their state to browsers.
- `jobs` does long work, such as gradings, in worker processes.
- `storage` keeps runs, scenarios and grades in SQLite.

Start reading with `services`, which connects these parts, and then with `commands.runs`. The types
that clients receive are in `wire`.
"""
