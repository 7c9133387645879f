"""Plays a scenario with a node or a folder: `python play.py CONF NODE`."""

import json
import sys

import ringscope as rs

run = rs.run(sys.argv[1], node=sys.argv[2])
print(json.dumps({
    "id": run.id,
    "outcomes": [*run.operations["outcome"]],
    "messages": len(run.messages),
    "violated": [*run.properties.query("standing == 'violated'")["name"]],
}))
