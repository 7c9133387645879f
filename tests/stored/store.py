"""Store one of everything that a release can store, and what it shows of it.

`record.py` calls this module.
"""

import gzip
import json
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path
from typing import Any

import ringscope as rs
from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config, create_app

ROOT = Path(__file__).parents[2]
#: An uploaded scenario with a name that a later release ships may be hidden by it.
OWN = "MAX_NNB: 6\nTICKS: 200\nAT 60 CREATE coffee black\nAT 90 FAIL 2\nAT 120 READ coffee VIA 4\n"
NOTES = "# by a teacher\nMAX_NNB: 5\nTICKS: 120\nKEYS: 3\nCRUD_TEST: UPDATE\n"
#: A store of the user's own, with timers, chance and a disk; `{}` is what its versions differ in.
NODE = '''import ringscope as rs

SCENARIO = """MAX_NNB: 4
TICKS: 80
AT 20 CREATE tea green
AT 30 FAIL 2
AT 40 RESTART 2
AT 60 READ tea
"""


class Mine(rs.Node):
    def start(self):
        self.after(self.random.randint(1, {}), self.spread)

    def spread(self):
        for key, value in self.store.items():
            self.send(self.random.choice(self.peers), "copy", key=key, value=value)
        self.after(3, self.spread)

    def on_copy(self, sender, key, value):
        self.store[key] = self.disk[key] = value

    def create(self, client, key, value):
        self.store[key] = value
        self.reply(client, value)

    def read(self, client, key):
        self.reply(client, self.store[key]) if key in self.store else self.refuse(client)
'''
#: All peers are down, and the operator gives up the two that do not return.
OUTAGE = """MAX_NNB: 4
TICKS: 300
AT 30 CREATE tea green
AT 50 FAIL 1
AT 50 FAIL 2
AT 50 FAIL 3
AT 50 FAIL 4
AT 70 RESTART 1 KEEP
AT 70 RESTART 2 KEEP
AT 140 READ tea
AT 160 FORGET 3
AT 160 FORGET 4
AT 240 READ tea
"""
#: Peer 1 is out of reach while the others reboot, so the terms of rules 9 decide the read.
SURVIVOR = """MAX_NNB: 3
TICKS: 260
AT 30 CREATE tea green
AT 50 PARTITION 1 | 2,3
AT 55 FAIL 2
AT 55 FAIL 3
AT 60 RESTART 2 KEEP
AT 60 RESTART 3 KEEP
AT 130 UPDATE tea black VIA 2
AT 150 READ tea VIA 1
AT 160 HEAL PARTITION
AT 240 READ tea VIA 1
"""
#: Under rules 12, the peers form a group without the introducer, and missed writes are sent again.
NO_INTRODUCER = """MAX_NNB: 6
TICKS: 120
AT 1 FAIL 1
AT 55 DROP 0.3 UNTIL 70
AT 60 CREATE tea green
AT 100 READ tea
"""
#: A peer crashes while it hands over its copies, which a scenario can ask for since 0.15.
CRASH_WHILE_LEAVING = """MAX_NNB: 6
TICKS: 160
AT 60 CREATE tea green
AT 80 LEAVE 3
AT 81 FAIL 3
AT 140 READ tea
"""
#: The store in C++ without its MP1.
ON_GOSSIP = """MAX_NNB: 5
TICKS: 120
NODE: cpp
MEMBERSHIP: GOSSIP
AT 60 CREATE tea green
AT 70 FAIL 2
AT 110 READ tea
"""
#: The scenario sets a constant of the node, which is new in rules 10.
TUNED = "MAX_NNB: 5\nTICKS: 100\nNODE: detector\nPATIENCE: 6\nAT 40 FAIL 2\n"
#: A failure detector with a constant, and a node with assumptions.
DETECTOR = '''"""A failure detector in which every peer calls all others."""

from ringscope import Node


class Detector(Node):
    PATIENCE = 15

    def start(self):
        self.members = {self.id: self.now}

    def tick(self):
        self.members[self.id] = self.now
        self.send([peer for peer in self.peers if peer != self.id], "here")
        for peer, heard in [*self.members.items()]:
            if self.now - heard > self.PATIENCE:
                del self.members[peer]

    def on_here(self, sender):
        self.members[sender] = self.now
'''
STEADY = '''import ringscope as rs


class Steady(rs.Node):
    """Peer 1 never crashes, and the other peers follow it."""

    assumes = rs.Assumptions(reliable=[1])

    def start(self):
        self.leader = None

    def tick(self):
        if self.id == 1:
            self.send(self.peers, "follow")

    def on_follow(self, sender):
        self.leader = sender

    @staticmethod
    def eventually_always(nodes):
        """All peers follow peer 1."""
        return all(node.leader == 1 for node in nodes)
'''
#: A node of two files with a workload.
TALLY = {
    "tally.py": """import ringscope as rs
from sums import total

SCENARIO = "MAX_NNB: 3\\nTICKS: 120\\nAT 10 ADD 2 VIA 1\\nAT 100 READ VIA 3"


class Tally(rs.Node):
    workload = "g-counter"
    assumes = rs.Assumptions(loss=False)
    counts = {}

    def add(self, client, amount):
        self.counts[self.id] = self.counts.get(self.id, 0) + amount
        for peer in self.peers:
            self.send(peer, "count", count=self.counts[self.id])
        self.reply(client)

    def on_count(self, sender, count):
        self.counts[sender] = count

    def read(self, client):
        self.reply(client, total(self.counts))
""",
    "sums.py": "def total(counts):\n    return sum(counts.values())\n",
}
QUESTION = {
    "ask": "Will the read succeed?",
    "choices": [
        {"text": "Yes", "right": False, "because": "One answer is no quorum."},
        {"text": "No", "right": True, "because": "Two replicas are down."},
    ],
}
PHONES = [{"Ringscope-Guest": letter * 16} for letter in "abc"]


def write_class(folder: Path) -> Path:
    """Write two programs into `folder`: one that has the log of `read`, one that is not built."""
    for student, recipe in {"first": "cp program.sh Application", "second": "false"}.items():
        (own := folder / student).mkdir(parents=True)
        (own / "MP2Node.cpp").write_text("")
        (own / "Makefile").write_text(f"all:\n\t{recipe}\n\tchmod +x Application\nclean:\n")
        (own / "program.sh").write_text("#!/bin/sh\ncase $1 in *read*) cp golden dbg.log; esac\n")
        shutil.copy(ROOT / "tests/golden/read.log", own / "golden")
    return folder


def points(grade: dict[str, Any]) -> list[int | None]:
    """Return the points of both assignments."""
    return [grade[assignment] and grade[assignment]["total"] for assignment in ("mp1", "mp2")]


def store_examples(folder: Path, work: Path) -> None:
    """Fill `folder`; `work` is for what is not kept."""
    (node := work / "mine.py").write_text(NODE.format(3))
    limits = ServerLimits(grades_programs=True, program_isolation=False)
    for name, text in (TALLY | {"detector.py": DETECTOR, "steady.py": STEADY}).items():
        (work / name).write_text(text)

    def shell(*words: str) -> None:
        subprocess.run([sys.executable, "-m", "ringscope.cli", *words], cwd=work, check=False)

    shell("new", "program", "--example")
    shell("new", "program", "heartbeat")
    files = (
        node,
        work / "tally.py",
        work / "heartbeat.py",
        work / "detector.py",
        work / "steady.py",
        Path(shutil.copytree(ROOT / "tests/peers/cpp/solution", work / "cpp")),
    )
    app = create_app(Config(folder / "instance", limits=limits, files=files))
    client = app.test_client()

    def post(path: str, **body: Any) -> Any:
        answer = client.post(f"/api{path}", json=body)
        assert answer.status_code < 300, answer.text
        return answer.json

    for name, text in {"own": OWN, "my-notes": NOTES}.items():
        post("/scenarios", name=name, text=text)

    def run(tick: int, **body: Any) -> str:
        return str(post("/runs", paused=True, speed=0, tick=tick, **body)["id"])

    runs = [
        run(700, scenario="read", seed=7, label="lecture 3"),
        run(300, scenario="create"),
        run(200, scenario="own"),
        run(250, scenario="partition"),
        run(120, text=NOTES, name="notes", seed=2**53 - 1),
        run(500, scenario="multifailure"),
        run(0, scenario="churn"),
    ]
    for line in ("FAIL 3", "UPDATE coffee white", "DELAY 1-3 UNTIL 195"):
        stopped = run(150, scenario="own")
        post(f"/runs/{stopped}/actions", line=line)
        post(f"/runs/{stopped}/step", ticks=40)
        runs.append(stopped)
    branch = post(f"/runs/{runs[0]}/branches", tick=170, line="FAIL 5", label="what if")["id"]
    post(f"/runs/{branch}/step", ticks=100)
    runs.append(branch)
    runs.append(run(45, scenario="mine"))
    post(f"/runs/{runs[-1]}/actions", line="FAIL 3")
    post(f"/runs/{runs[-1]}/step", ticks=35)
    node.write_text(NODE.format(10))
    runs.append(post(f"/runs/{runs[-1]}/renew")["id"])
    runs.append(run(150, scenario="raft"))  # a shipped node, whose file later releases change
    runs += [run(300, text=OUTAGE, name="outage"), run(120, scenario="tally")]
    runs.append(run(150, scenario="counter"))
    runs += [run(260, text=SURVIVOR, name="survivor"), run(80, scenario="heartbeat")]
    runs += [run(100, text=TUNED, name="tuned"), run(60, scenario="chord")]
    runs.append(run(60, scenario="own", of_lesson=True))
    runs += [run(80, scenario="steady"), run(60, scenario="cassandra")]
    runs.append(run(120, text=NO_INTRODUCER, name="no-introducer"))
    # Under rules 13, the course's test does not count this operation.
    runs.append(run(120, scenario="read"))
    post(f"/runs/{runs[-1]}/actions", line="READ tea")
    post(f"/runs/{runs[-1]}/step", ticks=580)
    runs.append(run(160, text=CRASH_WHILE_LEAVING, name="leaving"))
    of_cpp = [run(150, scenario="cpp"), run(120, text=ON_GOSSIP, name="on-gossip")]

    shell("hunt", "tally.py", "--allow=loss", "--faults=loss", "--jobs=1")
    [found] = (work / "findings").glob("*.conf")
    finding = shutil.copy(found, folder / "finding.conf")
    replayed = rs.run(finding, node=work / "tally.py")
    violated = replayed.properties.query("standing == 'violated'")

    small = {"name": "small.conf", "text": NOTES}
    grading = post("/grade", scenarios=[small], seeds="1-3", wait=60)
    logs = folder / "logs.zip"
    with zipfile.ZipFile(logs, "w", zipfile.ZIP_DEFLATED) as packed:
        for name in ("create", "read"):
            packed.write(ROOT / f"tests/golden/{name}.log", f"ann/{name}.log")
    with logs.open("rb") as file:
        graded = client.post("/api/grade-log", data={"log": (file, "logs.zip")})
        assert graded.status_code < 300, graded.text

    def get(path: str) -> Any:
        answer = client.get(f"/api{path}")
        assert answer.status_code == 200, answer.text
        return answer.json if answer.is_json else answer.text

    lecture = "/lectures/" + post("/lectures", title="Quorums")["code"]
    post(f"{lecture}/show", question=QUESTION)
    for phone, choice in zip(PHONES, (0, 1, 1), strict=True):
        client.post(f"/api{lecture}/ballot", json={"poll": 0, "choice": choice}, headers=phone)
    post(f"{lecture}/show", question=QUESTION, revealed=True)
    lesson = get(f"/runs/{runs[2]}/lesson.toml")
    shared = post("/shared-lessons", text=lesson, name="coffee")["code"]

    students = write_class(work / "class")
    with open(shutil.make_archive(str(students), "zip", students), "rb") as file:
        upload = {"file": (file, "class.zip")}
        programs = client.post("/api/grade-program?runs=1&wait=100", data=upload).json
    # The class also has a hand-in that is withdrawn.
    mistake = shutil.copytree(students / "first", work / "mistake/third").parent
    with open(shutil.make_archive(str(mistake), "zip", mistake), "rb") as file:
        upload = {"file": (file, "mistake.zip")}
        client.post(f"/api/grade-program?class={programs['job']}&wait=100", data=upload)
    post(f"/grade-log/{programs['job']}/withdraw", hand_in=2)
    correction = {"student": "second", "points": 15, "reason": "Showed it in the office hour"}
    post(f"/grade-log/{programs['job']}/choices", corrections=[correction])
    programs = get(f"/grade-program/{programs['job']}")
    # The book records the way to the class, which must not lead through the temporary folder.
    writes_book = "grade-program", "class", "--runs=1", "--book=book"
    shell(*writes_book)
    with (work / "book/corrections.csv").open("a") as corrections:
        corrections.write("second,,15,Showed it in the office hour\n")
    shell(*writes_book)
    shutil.copytree(work / "book", folder / "book")

    seen = {}
    for run_key in *runs, *of_cpp:
        info = get(f"/runs/{run_key}")
        tick = info["tick"]
        seen[run_key] = {
            "run_id": info["run_id"],
            "tick": tick,
            "label": info["label"],
            "parent": info["parent"],
            "actions": info["actions"],
            "hash": get(f"/runs/{run_key}/hash?tick={tick}")["hash"],
            "operations": [
                f"{o['kind']} {o['key']} {o['started']}-{o['ended']} {o['outcome']}"
                for o in get(f"/runs/{run_key}/history")["operations"]
                if o["kind"] != "create" or o["outcome"] != "success"
            ],
            "points": points(get(f"/runs/{run_key}/grade")),
        }
    expected = {
        "cpp": {run_key: seen.pop(run_key) for run_key in of_cpp},
        "runs": seen,
        "scenarios": {"own": OWN, "my-notes": NOTES},
        "grading": grading,
        "graded": graded.json,
        "lecture": get(lecture),
        "ballot": client.get(f"/api{lecture}/ballot", headers=PHONES[1]).json,
        "lesson": {"code": shared, "played": get(f"/lessons/{shared}")},
        "programs": programs,
        "corrected": {"second": "15"},
        "finding": {"run_id": replayed.id, "violated": [*violated["name"]]},
    }
    (folder / "expected.json").write_text(json.dumps(expected, indent=1))
    (folder / "lesson.toml").write_text(lesson)
    with gzip.open(folder / "events.jsonl.gz", "wt") as file:
        file.write(get(f"/runs/{runs[2]}/events.jsonl"))
    (folder / "run.conf").write_text(get(f"/runs/{runs[0]}/run.conf"))
    app.extensions["ringscope"].close()
    rs.sweep(
        OWN, rs.measures.outcomes, seeds=range(1, 4), t_fail=[5, 10], resume=folder / "sweep.jsonl"
    )
