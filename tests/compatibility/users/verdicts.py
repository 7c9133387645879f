"""Print the result of each scenario, as a script would assert it."""

import json
import sys

import ringscope as rs

for scenario in sys.argv[1:]:
    verdict = rs.run(scenario).verdict
    print(json.dumps([verdict.outcome, verdict.cause, bool(verdict)]))
    print(json.dumps(rs.grade(scenario).has_passed))
