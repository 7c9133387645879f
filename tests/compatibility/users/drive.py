"""Drive a served run as a notebook's cells do, and print its result."""

import json

import ringscope as rs

live = rs.serve("read", paused=True, rules=12)
live.step(140)
live.inject("FAIL 8")
live.finish()
print(json.dumps([live.tick, live.run.id, live.run.verdict.fault_tolerance]))
