"""Every host with every feature: one run has one id and one verdict, through every door.

A cell works, or the capabilities of its peers say that it is refused.  The hosts are named as users
might name them: folders have blanks, or the names of our examples.
"""

import inspect
import json
import pkgutil
import re
import shlex
import shutil
import zlib
from base64 import b64decode, urlsafe_b64decode
from collections.abc import Callable
from functools import cached_property
from importlib import import_module
from pathlib import Path
from typing import NamedTuple
from urllib.request import ProxyHandler, Request, build_opener
from xml.etree import ElementTree

import msgspec
import pytest
from click.testing import CliRunner
from tests.peers.cpp.conftest import SOLUTION, each_host
from tests.server.conftest import PATIENCE, serving

import ringscope as rs
from ringscope.cli import main
from ringscope.cli.group import COMMANDS
from ringscope.cli.why_export import EXPORT_FORMATS
from ringscope.simulation import hosts
from ringscope.simulation.hosts.host import Host
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.capabilities import Capabilities
from ringscope.simulation.scenario.recorded import load_run
from ringscope.support.testcases import NODES_DIR, TESTCASES_DIR

SEED = 7
PROGRAM = """import ringscope as rs

class Heartbeat(rs.Program):
    folder, command = "heartbeat", "member.py"
    hosts = [f"vm{n:02}.example.org" for n in range(1, 6)]
"""
#: Timelines by their result with `--properties`: for stores, and for peers with only member lists.
OF_STORES = {
    "passed": "AT 70 CREATE tea green VIA 1\nAT 80 READ tea VIA 2\nAT 90 FAIL 4",
    "undecided": "AT 198 CREATE tea green VIA 1\nAT 198 FAIL 4",
    "failed": "AT 70 CREATE tea green VIA 1\nAT 80 PARTITION 1,2 | 3,4,5\n"
    "AT 170 UPDATE tea black VIA 3\nAT 185 READ tea VIA 1",
}
OF_LISTS = {
    "passed": "AT 70 FAIL 4",
    "undecided": "AT 198 FAIL 4",
    "failed": "AT 60 PARTITION 1,2 | 3,4,5",
}


class Peers(NamedTuple):
    """A row of the table.  `search`: options with which the first schedules have a finding."""

    node: str | None = None
    membership: str | None = None
    timelines: dict[str, str] = OF_STORES
    settings: str = ""
    search: str = "--faults partition --promise accuracy"
    serves_minority: bool = True


HOSTS = {
    "store": Peers(membership="all_to_all"),
    "store, rules 8": Peers(settings="RULES: 8\n"),
    "store, rules 7": Peers(settings="RULES: 7\n"),
    "Python store": Peers("my code/mine.py", "all_to_all", search="--promise consistency"),
    "Python lists": Peers(  # shrinking a partition would try to cut each message of its gossip
        "my code/lists.py", timelines=OF_LISTS, search="--faults pause --promise accuracy"
    ),
    "C++ MP1": Peers("gossip/", timelines=OF_LISTS),
    "C++ MP2": Peers("store/", serves_minority=False),
    "C++ on gossip": Peers("store/", "gossip"),
    "program": Peers("my code/heartbeat.py", timelines=OF_LISTS, settings="ALLOW: loss\n"),
}


def write_code(folder: Path) -> None:
    shutil.copytree(TESTCASES_DIR / "programs", own := folder / "my code")
    (own / "heartbeat.py").write_text(PROGRAM)
    shutil.copy(NODES_DIR / "store.py", own / "mine.py")
    shutil.copy(NODES_DIR / "gossip.py", own / "lists.py")
    shutil.copytree(SOLUTION, folder / "store")
    shutil.copytree(SOLUTION, folder / "gossip", ignore=shutil.ignore_patterns("MP2*", "Makefile"))


class Doors:
    """The shell, a server and the library, each with the same peers."""

    def __init__(self, peers: Peers, url: str) -> None:
        self.peers, self.url = peers, url
        self._runs: dict[str, dict] = {}
        given = {"node": peers.node, "membership": peers.membership}
        self.values = {name: value for name, value in given.items() if value}
        self.options = [
            word for name, value in self.values.items() for word in (f"--{name}", value)
        ]

    def library(self, conf: str = "passed.conf", seed: int = SEED) -> rs.Run:
        return rs.run(conf, seed=seed, **self.values)

    @cached_property
    def run(self) -> rs.Run:
        return self.library()

    @cached_property
    def question(self) -> dict[str, int]:
        has_clients = self.run.scenario.capabilities.has_clients
        return {"operation": 2} if has_clients else {"removed": 4, "by": 1}

    def shell(self, command: str, *words: object, conf: str | None = "passed.conf"):
        named = [*filter(None, [conf]), *self.options]
        return shell(command, *named, *map(str, words))

    def text(self, path: str, **sent: object) -> str:
        body = json.dumps(sent).encode() if sent or path.endswith("/debug") else None
        request = Request(f"{self.url}/api/{path}", body, {"Content-Type": "application/json"})
        with build_opener(ProxyHandler({})).open(request, timeout=PATIENCE) as answer:
            return answer.read().decode()

    def rest(self, path: str, **sent: object):
        return json.loads(self.text(path, **sent))

    def finished_run(self, scenario: str = "passed") -> dict:
        """Return a finished run of a served scenario. The cells of a row share it."""
        if scenario not in self._runs:
            run = self.rest("runs", scenario=scenario, seed=SEED, tick=200, paused=True)
            self._runs[scenario] = run
        return self._runs[scenario]


def shell(*words: str):
    result = CliRunner().invoke(main, words, env={"COLUMNS": "200"}, catch_exceptions=False)
    assert "bug in Ringscope" not in result.output
    return result


def run_id_of(line: str) -> list[str]:
    """Run a printed command, and return the ids of what it plays."""
    _, command, *words = shlex.split(line)
    if command == "why":  # it prints no id, so `run` is given the same name
        assert shell(command, *words).exit_code == 0
        command, words = "run", words[: words.index("--violated")]
    if command == "grade":
        return list(json.loads(shell(command, *words, "--json").stdout)["runs"].values())
    result = shell(command, *words)
    assert result.exit_code != 2, result.output
    return re.findall(r"run ([0-9a-f]{16})", result.output)


def printed_commands(output: str) -> list[str]:
    return re.findall(r"ringscope (?:run|why|grade|serve) .*", re.sub(r"(?m)^#.*", "", output))


def saved(page: str) -> dict:
    packed = re.search(r'<script id="run" type="text/plain">(.*?)<', page)[1]
    return json.loads(zlib.decompress(b64decode(packed)))


# --- the features ---------------------------------------------------------------------------------


def run(doors: Doors) -> None:
    result = doors.shell("run", "--seed", SEED)
    assert (result.exit_code, f"run {doors.run.id}" in result.stdout) == (0, True)
    assert rs.run("runs/passed/events.jsonl").id == doors.run.id


def grade(doors: Doors) -> None:
    result = doors.shell("grade", "--seed", SEED, "--json")
    assert json.loads(result.stdout)["runs"] == {"passed": doors.run.id}


def course(doors: Doors):
    """The course's own scenario; and the peers named alone, which stand for their tests."""
    test = "create" if doors.run.scenario.capabilities.has_clients else "singlefailure"
    if (result := doors.shell("grade", "--seed", SEED, conf=test)).exit_code == 2:
        return result
    expected = doors.library(test).id
    alone = shell("grade", *doors.options[bool(doors.peers.node) :], "--seed", str(SEED))
    for output in result.stdout, alone.stdout:
        assert re.search(rf"(?m)^{test} .* run {expected}$", output)
    return None


def seeds(doors: Doors) -> None:
    """Of many seeds, the worst is named by a command."""
    for command in ["grade"], ["run", "--properties"]:
        result = doors.shell(*command, "--seeds", f"{SEED}-{SEED + 1}", conf="failed.conf")
        again = printed_commands(result.stdout)[0]  # A hint on nearby code may follow.
        seed = int(re.search(r"(?:worst|for example) seed (\d+)", result.stdout)[1])
        assert run_id_of(again) == [doors.library("failed.conf", seed).id]


def why(doors: Doors) -> None:
    asked = [word for name, value in doors.question.items() for word in (f"--{name}", value)]
    answer = json.loads(doors.shell("why", *asked, "--seed", SEED, "--json").stdout)
    query = "&".join(f"{name}={value}" for name, value in doors.question.items())
    served = doors.rest(f"runs/{doors.finished_run()['id']}/why?{query}")
    named = {
        "what" if name == "operation" else name: value for name, value in doors.question.items()
    }
    explanation = doors.run.why(**named)
    assert "What happened" in explanation._repr_html_()
    steps = [step.text for step in explanation.steps]
    assert steps
    assert (
        steps == [step["text"] for step in answer["steps"]] == [s["text"] for s in served["steps"]]
    )


def saved_page(doors: Doors) -> None:
    exported = doors.shell("export", "--format", "html", "--seed", SEED).stdout
    for page in exported, doors.text(f"runs/{doors.finished_run()['id']}/run.html"):
        info = saved(page)["info"]
        assert info["run_id"] == rs.run(info["conf"]).id == doors.run.id


def export(doors: Doors) -> None:
    for form in sorted({*EXPORT_FORMATS} - {"html", "test"}):
        result = doors.shell("export", "--format", form, "--seed", SEED)
        assert (form, result.exit_code) == (form, 0)
        if form in ("conf", "jsonl"):
            (file := Path(f"exported.{form}")).write_text(result.stdout)
            assert rs.run(file).id == doors.run.id
        elif form == "trace":
            about = json.loads(result.stdout)["otherData"]
            assert rs.run(about["conf"]).id == about["run_id"] == doors.run.id


def story(doors: Doors) -> None:
    lesson = json.loads(doors.text(f"runs/{doors.finished_run()['id']}/story").splitlines()[-1])
    assert len(lesson["steps"]) > 1


def search(doors: Doors) -> None:
    options = [*doors.peers.search.split(), "--schedules", 40, "--operations", 6, "--jobs", 1]
    result = doors.shell("hunt", *options, "--out", "my finds")
    assert result.exit_code == 1, result.output
    assert "/play#" not in result.stdout
    link = json.loads(doors.shell("hunt", *options, "--out", "my finds", "--json").stdout)["link"]
    packed = link.partition("/play#")[2]
    shared = json.loads(zlib.decompress(urlsafe_b64decode(packed + "=="), -zlib.MAX_WBITS))
    found, whole = rs.load(shared["conf"]), doors.run.scenario
    for field in "node", "membership", "rules":
        assert getattr(found, field) == getattr(whole, field)
    commands = printed_commands(result.stdout)
    assert [run_id_of(line) for line in commands] == [[shared["run_id"]]] * 2
    opened = doors.rest("runs", text=shared["conf"], run_id=shared["run_id"], paused=True)
    assert opened["run_id"] == shared["run_id"]


def sweep(doors: Doors) -> None:
    options = "--measure", "traffic", "--seeds", f"{SEED}-{SEED}", "--jobs", 1
    columns, row = (line.split(",") for line in doors.shell("sweep", *options).stdout.split())
    scenario = doors.run.scenario
    RunInputs.of(scenario).run([traffic := rs.measures.traffic(scenario)], trace=True)
    measured = {name: str(value) for name, value in traffic.result().items() if value is not None}
    assert measured.items() <= dict(zip(columns, row, strict=True)).items()


def verify(doors: Doors) -> None:
    module, simulated = import_module("ringscope.cli.run"), []

    def compare(*folders: Path, real=module.first_difference):
        simulated.extend(rs.run(load_run(folder / "events.jsonl")).id for folder in folders)
        return real(*folders)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(module, "first_difference", compare)
        assert doors.shell("verify", "--seed", SEED).exit_code == 0
    assert simulated == [doors.run.id] * 2


def link(doors: Doors) -> None:
    conf = doors.text(f"runs/{doors.finished_run()['id']}/run.conf")
    assert doors.rest("runs", text=conf, run_id=doors.run.id, paused=True)["run_id"] == doors.run.id


def serve(doors: Doors) -> None:
    assert doors.finished_run()["run_id"] == doors.run.id
    sent = {"text": Path("passed.conf").read_text(), "seed": SEED, "paused": True} | doors.values
    if code := doors.run.scenario.code:
        sent["node"] = code.name
    assert doors.rest("runs", **sent)["run_id"] == doors.run.id


def live(doors: Doors) -> None:
    dashboard = rs.serve(doors.run, paused=True)
    dashboard.step(130)
    dashboard.inject("FAIL 5")
    dashboard.finish()
    url, _, served = dashboard.url.partition("/runs/")
    page, expected = Doors(doors.peers, url), doors.run.branch(130, "FAIL 5")
    assert dashboard.run.id == page.rest(f"runs/{served}")["run_id"] == expected.id
    shown = page.rest(f"runs/{served}/grade")["verdict"]
    assert shown["outcome"] == dashboard.run.verdict.outcome
    assert shown["fault_tolerance"] == dashboard.run.verdict.fault_tolerance


def debug(doors: Doors):
    options = "--tick", "75", "--peer", "2", "--debugger", "none"
    if (result := doors.shell("debug", "--seed", SEED, *options)).exit_code == 2:
        return result
    command = doors.rest(f"runs/{doors.finished_run()['id']}/debug")["command"]
    _, _, *words = shlex.split(command)
    assert shell("debug", *words, *options).stdout == result.stdout
    assert run_id_of(shlex.join(["ringscope", "run", *words])) == [doors.run.id]
    return None


def membership(doors: Doors):
    """No command drops the option."""
    result = shell("run", "passed.conf", *doors.options, "--membership", "all_to_all")
    if result.exit_code == 2:
        return result
    expected = rs.run("passed.conf", **doors.values | {"membership": "all_to_all"})
    assert (expected.scenario.membership, expected.id in result.stdout) == ("ALL_TO_ALL", True)
    return None


def verdict(doors: Doors) -> None:
    for name in doors.peers.timelines:
        conf, at = f"{name}.conf", ["--seed", SEED]
        # A lasting split fails a run only if a client gets a wrong answer, or with --properties.
        is_harmless = doors.peers.timelines == OF_LISTS or not doors.peers.serves_minority
        expected = "undecided" if name == "failed" and is_harmless else name
        graded = doors.shell("grade", *at, "--json", conf=conf)
        checked = doors.shell("run", *at, "--properties", "--json", conf=conf)
        many = doors.shell("run", "--properties", "--json", "--seeds", SEED, conf=conf)
        codes = [result.exit_code for result in (graded, checked, many)]
        assert (name, codes) == (name, [int(name != "passed")] * 3)
        grading = doors.rest("grade", scenario=name, seed=SEED, wait=PATIENCE)
        junit = ElementTree.fromstring(doors.text(f"grade/{grading['job']}/junit.xml"))
        outcomes = json.loads(graded.stdout)["verdict"], grading["verdict"], junit.get("verdict")
        assert outcomes == (expected,) * 3
        whole = doors.library(conf).verdict
        for report in json.loads(checked.stdout)[0], json.loads(many.stdout):
            assert report["verdict"]["outcome"] == name
        page = saved(doors.shell("export", "--format", "html", *at, conf=conf).stdout)
        for report in (
            doors.rest(f"runs/{doors.finished_run(name)['id']}/grade"),
            page["grades"][-1],
        ):
            assert report["verdict"] == json.loads(msgspec.json.encode(whole))
        assert (whole.outcome, whole.summary) == (expected, grading["summary"])
        assert json.loads(graded.stdout)["tolerance"] == {name: report["verdict"]["tolerance"]}
        assert expected == "passed" or whole.fault_tolerance != "survived"


class Feature(NamedTuple):
    """A column of the table.  `check` returns the result of a command that was refused."""

    check: Callable[[Doors], object]
    command: str = ""
    is_offered: Callable[[Capabilities], bool] = lambda offered: True


FEATURES = [
    Feature(run, "run"),
    Feature(grade, "grade"),
    Feature(course, is_offered=lambda offered: offered.has_course_points),
    Feature(seeds),
    Feature(verdict),
    Feature(why, "why"),
    Feature(saved_page),
    Feature(export, "export"),
    Feature(story),
    Feature(search, "hunt"),
    Feature(sweep, "sweep"),
    Feature(verify, "verify"),
    Feature(link),
    Feature(serve, "serve"),
    Feature(live),
    Feature(debug, "debug", lambda offered: offered.writes_log),
    Feature(
        membership, is_offered=lambda offered: offered.may_borrow_lists or offered.needs_protocol
    ),
]


#: The slow lane has each row and each column at least once. The release lane has all cells.
SLOW_CELLS = {
    "store": [verdict, search, live],
    "store, rules 8": [export],
    "store, rules 7": [link, sweep],
    "Python store": [why, story],
    "Python lists": [seeds, course],
    "C++ MP1": [serve],
    "C++ MP2": [grade, debug],
    "C++ on gossip": [membership, verify],
    "program": [run, saved_page],
}


@pytest.fixture(scope="module", params=each_host(HOSTS))
def host(request):
    return request.param


@pytest.fixture(scope="module")
def doors(host, tmp_path_factory, notebook_server):
    peers, folder = HOSTS[host], tmp_path_factory.mktemp("matrix")
    if "C++" in host and not any(map(shutil.which, ("g++", "clang++"))):
        pytest.skip("needs a C++ compiler")
    write_code(folder)
    for name, timeline in peers.timelines.items():
        text = f"MAX_NNB: 5\nTICKS: 200\n{peers.settings}{timeline}\n"
        (folder / f"{name}.conf").write_text(text)
    served = [*filter(None, [peers.node]), *(f"{name}.conf" for name in peers.timelines)]
    served += ["--membership", peers.membership] if peers.membership else []
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        with serving(folder / "instance", *served) as server:
            yield Doors(peers, server.url)


def check_cell(doors: Doors, feature: Feature) -> None:
    refused = feature.check(doors)
    assert (refused is None) == feature.is_offered(doors.run.scenario.capabilities)
    if refused:
        assert re.fullmatch(r"Error: .+", refused.stderr.splitlines()[-1])


@pytest.mark.slow
def test_some_features_work_on_each_host(host, doors):
    for feature in FEATURES:
        if feature.check in SLOW_CELLS[host]:
            check_cell(doors, feature)


@pytest.mark.release
@pytest.mark.parametrize("feature", FEATURES, ids=lambda feature: feature.check.__name__)
def test_feature_works_on_a_host_or_is_refused_as_its_capabilities_declare(doors, feature):
    check_cell(doors, feature)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(
    ("addition", "outcome"),
    [
        ("", "passed"),
        ("    T_CLEANUP = 2000\n", "failed"),
        (
            "    @staticmethod\n    def invariant(nodes):\n        return nodes[0].now < 600\n",
            "failed",
        ),
    ],
    ids=["sound", "loses points", "full marks, but a false invariant"],
)
def test_the_grade_book_has_the_points_and_the_verdict_of_a_node(tmp_path, addition, outcome):
    (node := tmp_path / "mine.py").write_text(
        f"{(NODES_DIR / 'gossip.py').read_text()}\n{addition}"
    )
    graded = json.loads(shell("grade", str(node), "--seed", "1", "--json").stdout)
    row = json.loads(shell("grade-program", str(node), "--runs", "1", "--format", "json").stdout)
    assert (graded["verdict"], graded["mp1"]["total"]) == (outcome, row["points"])
    assert row["verdict"] == {"passed": "pass", "failed": "fail"}[outcome]


@pytest.mark.slow
def test_every_host_has_a_row_in_the_feature_matrix(tmp_path, monkeypatch):
    write_code(tmp_path)
    monkeypatch.chdir(tmp_path)
    modules = pkgutil.walk_packages(hosts.__path__, f"{hosts.__name__}.")
    defined = {member for module in modules for member in vars(import_module(module.name)).values()
               if inspect.isclass(member) and issubclass(member, Host)}  # fmt: skip
    scenarios = (
        rs.load(f"MAX_NNB: 5\n{host.settings}", **Doors(host, "").values) for host in HOSTS.values()
    )
    covered = {cls for cls in map(hosts.host_class, scenarios) if "old_rules" not in cls.__module__}
    assert covered == {cls for cls in defined if not inspect.isabstract(cls)}


def test_every_command_that_takes_a_run_has_a_column_in_the_feature_matrix():
    commands = {name: main.get_command(None, name) for name in COMMANDS}
    takes_run = {
        name
        for name, command in commands.items()
        if {"conf", "confs", "node", "membership"} & {param.name for param in command.params}
    }
    # Its `--conf` only says which scenario a foreign log is of.
    assert takes_run - {"grade-log"} == {feature.command for feature in FEATURES} - {""}
