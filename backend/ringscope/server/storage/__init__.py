"""The server's persistent data: an SQLite database, and the scenarios that clients can choose.

`Storage` stores runs, scenarios and grades in a `Database`, whose tables are defined in `schema`.
`ServedFiles` watches the local files that were passed to `ringscope serve`. `ScenarioLibrary`
combines shipped, served and uploaded scenarios. Start reading with `storage`.
"""
