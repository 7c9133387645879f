"""Looks into a run, branches it, and measures it: `python notebook.py CONF`."""

import json
import sys
from concurrent.futures import ThreadPoolExecutor

from ringscope.events import PeerFailed

import ringscope as rs


class crashes(rs.Measure):
    count = 0

    def see(self, event):
        self.count += isinstance(event, PeerFailed)

    def result(self):
        return {"crashes": self.count}


run = rs.run(sys.argv[1], seed=7, timeline="AT 140 DELETE coffee")
other = run.branch(100, "FAIL 5")
other.save("other.conf")
found = rs.sweep(
    sys.argv[1], crashes, rs.measures.detection, seeds=range(2), t_fail=[5, 10],
    executor=ThreadPoolExecutor(1),
)
print(json.dumps({
    "ids": [run.id, other.id, rs.run("other.conf").id],
    "operations": run.operations[["kind", "key", "outcome"]].values.tolist(),
    "messages": len(run.messages),
    "changes of lists": len(run.members),
    "peers": len(run.at(100).peers),
    "kept": dict(zip(run.properties["name"], map(bool, run.properties["kept"]))),
    "sweep": found[["t_fail", "seed", "crashes", "suspected", "removed"]].values.tolist(),
}))
