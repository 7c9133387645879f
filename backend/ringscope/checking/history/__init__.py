"""Derive what happened in a run from its events.

Most modules define a tracker. It receives each event in `on_event` and maintains one view of the
run, such as the member lists, the copies of keys or the client operations. A tracker's `handlers`
table lists the event types that it needs.

Start with `run_history`, whose `HistoryBuilder` combines the trackers into the dashboard's
`History`. `measures` computes numbers about a run.
"""
