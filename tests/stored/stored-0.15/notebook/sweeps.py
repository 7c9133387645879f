"""Sweep with a user's own measures: `python sweeps.py FILE SEEDS` resumes from FILE."""

import sys

import ringscope as rs
from ringscope import events, ring
from ringscope.events import OperationEnded, PeerFailed

SCENARIO = "MAX_NNB: 5\nTICKS: 80\nRULES: 13\nAT 30 CREATE tea green\nAT 40 FAIL 2\n"
key_position = rs.ring.key_position


class crashes(rs.Measure):
    count = 0

    def on_event(self, event):
        self.count += isinstance(event, rs.events.PeerFailed)

    def result(self):
        return {"crashes": self.count}


class imported_events(rs.Measure):
    count = 0

    def on_event(self, event):
        self.count += isinstance(event, (OperationEnded, PeerFailed, events.PeerStarted))

    def result(self):
        return {"events": self.count}


class positions(rs.Measure):
    def on_event(self, event):
        pass

    def result(self):
        return {"key": key_position("tea") % 100, "peer": ring.peer_positions(1, 1)[0] % 100}


class mutable_attribute(rs.Measure):
    ticks = []

    def on_event(self, event):
        self.ticks.append(event.tick)

    def result(self):
        return {"last": self.ticks[-1]}


class more_outcomes(rs.measures.outcomes):
    def result(self):
        return {**super().result(), "peers": 5}


class more_detection(rs.measures.detection):
    def result(self):
        return {**super().result(), "peers": 5}


MEASURES = crashes, imported_events, positions, mutable_attribute, more_outcomes, more_detection
for measure in MEASURES:
    rs.sweep(SCENARIO, measure, seeds=sys.argv[2], resume=sys.argv[1])
