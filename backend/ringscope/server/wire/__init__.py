"""The types that the server sends to clients over REST and Socket.IO.

`make types` generates `frontend/src/wire.ts` from these types, and a test checks that the file is
up to date. Bytes, such as `Snapshot.ages`, are sent as base64.

Each feature has its own module, so that a worker process imports only the feature that it runs.

The Socket.IO events that a client may send are in `ringscope.server.commands`. The server sends:

- `frame` (`Frame`): the state of a run, at most 25 times per second. Ticks may be skipped.
- `run` (`RunInfo`): when a run's status, speed, actions or label change.
- `grade` (`RunGrade`): when a run ends, and at most ten times per second before that.
- `gone` (`Problem`): when a run can no longer be watched, with the reason.
- `files` (`ServedFileList`): when a served file is saved, if the client has sent `follow`.
"""
