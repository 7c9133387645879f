"""The settings of a `Program` class are validated, and have the defaults of its docstring."""

import sys

import pytest

from ringscope import ScenarioError
from ringscope.peers.programs.settings import settings_of


def read(**members):
    return settings_of("mine.py", {"command": "a.py", **members})


def test_by_default_fifty_peers_have_numbered_hosts_and_addresses():
    hosts, ips = ([form.format(n) for n in range(1, 51)] for form in ("vm{}", "10.0.0.{}"))
    assert read() == (["."], hosts, ips, [], "", sys.executable, None, ["a.py"], None, {})


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        ({"folder": "app", "libraries": "lib"}, {"folders": ["app", "lib"]}),
        ({"hosts": ["a.x", "b.x"]}, {"hosts": ["a.x", "b.x"], "ips": ["10.0.0.1", "10.0.0.2"]}),
        ({"ips": ["1.2.3.4"]}, {"hosts": ["vm1"]}),
        (
            {"ports": [1, (2, 65_535)]},
            {"ports": [[1], [2, 65_535]], "hosts": ["localhost"] * 2, "ips": ["127.0.0.1"] * 2},
        ),
        ({"ports": range(1, 99)}, {"hosts": ["localhost"] * 50}),
        ({"hosts": [f"h{n}" for n in range(99)]}, {"hosts": [f"h{n}" for n in range(50)]}),
        ({"tick_ms": 1}, {"tick_ms": 1}),
        ({"tick_ms": 1000}, {"tick_ms": 1000}),
        ({"command": "a/b.py {n} {ip} & c.py x.pyc"}, {"scripts": ["a/b.py", "c.py"]}),
        ({"command": lambda self: f"d.py {self.id + 1}"}, {"scripts": ["d.py"]}),
        ({"detects_within": 600}, {"detects_within": (600, 600), "bounds_errors": {}}),
        ({"detects_within": (0.5, 9)}, {"detects_within": (0.5, 9)}),
        ({"HOST": "x", "port": lambda self: 1, "hosts": ["a"], "host": "b"}, {"hosts": ["a"]}),
    ],
)
def test_valid_settings_are_read(members, expected):
    settings = read(**members)
    assert {name: getattr(settings, name) for name in expected} == expected


@pytest.mark.parametrize(
    ("name", "value"),
    [
        *(("tick_ms", value) for value in (0, 1001, 1.5, True)),
        *(("ports", value) for value in (5001, [0], [65_536], [1, (2, 1)], [()], ["1"])),
        *(("hosts", value) for value in ("same", [], [""], [1], ["a.x", "a.y"], "vm{id}")),
        *(("ips", value) for value in ("127.0.0.{n}", "10.0.{n}", ["1.2.3.4"] * 2)),
        *(("command", value) for value in ("", ["a.py"], "a.py {id}", "a.py {")),
        *(("environment", value) for value in (["A"], {"A": "{id}"})),
        *(("libraries", value) for value in (None, [1])),
        *((name, 7) for name in ("folder", "python", "member_list", "types", "leaves")),
        *((name, lambda self: None) for name in ("start", "tick", "__init__")),
        ("host", "vm{n}"),
        ("env", {}),
    ],
)
def test_an_invalid_setting_is_refused_by_name(name, value):
    with pytest.raises(ScenarioError, match=rf"^mine.py: .*\b{name}\b"):
        read(**{name: value})


@pytest.mark.parametrize("other", [{"hosts": "vm{n}"}, {"ips": "10.0.0.{n}"}])
def test_ports_exclude_hosts_and_ips(other):
    with pytest.raises(ScenarioError, match="remove `ports`"):
        read(ports=[1, 2], **other)


@pytest.mark.parametrize(
    "members",
    [
        *({"detects_within": value} for value in (0, 601, (9, 5), (1, 2, 3), "5", (1, True))),
        {"detects_within": 5, "keeps_members": False},
        {"detects_within": float("nan")},
        {"detect_within": 5},
    ],
)
def test_a_mistake_in_detects_within_is_returned_so_that_old_runs_still_open(members):
    settings = read(**members)
    assert (settings.detects_within, list(settings.bounds_errors)) == (None, list(members)[:1])
