"""Read and validate the settings in a user's `Program` subclass."""

import os
import re
import sys
from collections.abc import Iterator, Mapping, Sequence
from inspect import isfunction
from typing import Any, NamedTuple

from ringscope.actions.line_parser import ScenarioError
from ringscope.support.intake.values import suggest

#: The maximum number of peers. Each needs a pipe, and macOS allows 256 open files per process.
MAX_PEERS = 50
_NAMES = (
    "folder", "command", "hosts", "ips", "ports", "types", "leaves", "environment", "member_list",
    "libraries", "python", "tick_ms", "detects_within",
)  # fmt: skip
_BOUNDS = "detects_within"
_MEANT = {"HOST": "hosts", "IP": "ips", "PORT": "ports", "ENV": "environment", "CMD": "command"}
_ADDRESS = re.compile(r"(?!127\.)\d{1,3}(\.\d{1,3}){3}")


class Settings(NamedTuple):
    """The validated settings of a `Program` subclass. See `Program` for their meaning.

    Attributes:
        folders: The program's folder, followed by its libraries, as written in the class.
        hosts: One host name for each possible peer. `ips` is indexed the same way.
        ports: The ports of each peer if all peers share localhost. Otherwise empty.
        tick_ms: The length of a tick in milliseconds, or None if the class does not set it.
        scripts: The Python files that `command` names, as far as is known without running it.
        detects_within: Two deadlines in seconds for removing a crashed peer: one for the first
            member list, and one for all lists.
        bounds_errors: Error messages by attribute, for an invalid or misspelt `detects_within`.
    """

    folders: Sequence[str]
    hosts: Sequence[str]
    ips: Sequence[str]
    ports: Sequence[Sequence[int]]
    member_list: str
    python: str
    tick_ms: int | None
    scripts: Sequence[str]
    detects_within: tuple[float, float] | None
    bounds_errors: Mapping[str, str] = {}


def settings_of(file: str, members: Mapping[str, Any]) -> Settings:
    """Read the settings from `members`, the attributes of a `Program` subclass in `file`.

    Raises `ScenarioError` for an invalid setting, except for the setting `detects_within`. Its
    errors are returned in `Settings.bounds_errors`, so that old stored runs still open.
    """
    try:
        return _settings(members)
    except ValueError as error:
        raise ScenarioError(f"{file}: {error}") from None


def _settings(members: Mapping[str, Any]) -> Settings:
    _check_names(members)
    _check_templates(members)
    folders = _folders(members)
    tick_ms = members.get("tick_ms")
    _expect(tick_ms is None or (type(tick_ms) is int and 0 < tick_ms <= 1000), "tick_ms", "10")
    member_list = members.get("member_list", "")
    _expect(isinstance(member_list, str), "member_list", '"membership_list"')
    python = members.get("python", sys.executable)
    _expect(_is_path(python), "python", '"python3.12"')
    ports = _ports(members.get("ports", ()))
    hosts, ips = _hosts_and_ips(members, ports)
    size = min(len(hosts), len(ips), MAX_PEERS)
    scripts = _scripts(members["command"])
    # Release 0.10 had no `detects_within`.  Its stored runs have to open, so nothing is raised.
    bounds = None
    bounds_errors = {name: error for name, meant, error in _misspelt(members) if meant == _BOUNDS}
    try:
        bounds = _bounds(members)
    except ValueError as error:
        bounds_errors[_BOUNDS] = str(error)
    return Settings(
        folders=[os.fspath(folder) for folder in folders],
        hosts=hosts[:size],
        ips=ips[:size],
        ports=ports[:size],
        member_list=member_list,
        python=os.path.expanduser(python),
        tick_ms=tick_ms,
        scripts=scripts,
        detects_within=bounds,
        bounds_errors=bounds_errors,
    )


def _check_templates(members: Mapping[str, Any]) -> None:
    """Check the settings that may contain placeholders such as `{ip}`."""
    variables = members.get("environment", {})
    _expect(isinstance(variables, Mapping), "environment", '{"NODE_ID": "{n}"}')
    templates = [(name, members.get(name, "")) for name in ("command", "types", "leaves")]
    templates += (("environment", str(value)) for value in variables.values())
    for name, template in templates:
        if not isfunction(template):
            _filled(name, template, "server.py {ip}", n=1, host="", ip="", port=1)


def _folders(members: Mapping[str, Any]) -> list[Any]:
    libraries = members.get("libraries", ())
    if _is_path(libraries):
        libraries = [libraries]
    _expect(isinstance(libraries, list | tuple), "libraries", '["lib"]')
    folders = [members.get("folder", "."), *libraries]
    _expect(all(map(_is_path, folders)), "libraries" if libraries else "folder", '"mp2"')
    return folders


def _hosts_and_ips(
    members: Mapping[str, Any], ports: list[list[int]]
) -> tuple[list[str], list[str]]:
    hosts = _by_peer(members, "hosts", "vm{n}")
    ips = _by_peer(members, "ips", "10.0.0.{n}")
    example = '"10.0.0.{n}"; for localhost, use the setting `ports` instead'
    _expect(all(map(_ADDRESS.fullmatch, ips)), "ips", example)
    if not ports:
        return hosts, ips
    if "hosts" in members or "ips" in members:
        raise ValueError(
            "with the setting `ports`, all peers run on localhost; remove `ports`, or remove "
            "`hosts` and `ips`"
        )
    return ["localhost"] * len(ports), ["127.0.0.1"] * len(ports)


def _scripts(command: Any) -> list[str]:
    """Return the Python files named in `command`, or in its string constants if it is a method."""
    constants = command.__code__.co_consts if isfunction(command) else [command]
    text = " ".join(constant for constant in constants if isinstance(constant, str))
    return re.findall(r"[\w./-]+\.py\b", text)


def _misspelt(members: Mapping[str, Any]) -> Iterator[tuple[str, str, str]]:
    """Yield (attribute, intended setting, error message) for each misspelt setting."""
    known = {*_NAMES, "properties", "tolerates", "workload", "view", "prepare", "leave"}
    for name, member in members.items():
        if name in known or isfunction(member) or not name.islower():
            continue
        meant = suggest(name, _NAMES, _MEANT)
        if meant and meant not in members:
            yield name, meant, f"a Program has no setting {name}; did you mean {meant}?"


def _check_names(members: Mapping[str, Any]) -> None:
    for _, meant, error in _misspelt(members):
        if meant != _BOUNDS:
            raise ValueError(error)
    if not members.get("command"):
        raise ValueError('the class has no command; write for example command = "server.py {ip}"')
    for name in ("start", "tick", "__init__"):
        if name in members:
            raise ValueError(
                f"a Program cannot have the handler {name}; to run code before the program "
                "starts, define the method prepare"
            )


def _bounds(members: Mapping[str, Any]) -> tuple[float, float] | None:
    if (given := members.get("detects_within")) is None:
        return None
    pair = given if isinstance(given, list | tuple) else (given, given)
    are_numbers = len(pair) == 2 and all(type(bound) in (int, float) for bound in pair)
    example = (
        "5, 10 (at least one peer must remove a crashed peer from its member list within 5 "
        "seconds, and all peers within 10 seconds; the maximum is 600)"
    )
    _expect(are_numbers and 0 < pair[0] <= pair[1] <= 600, "detects_within", example)
    if members.get("keeps_members") is False:
        raise ValueError("detects_within needs a member list; remove keeps_members = False")
    return pair[0], pair[1]


def _is_path(value: object) -> bool:
    return isinstance(value, str | os.PathLike)


def _expect(is_right: object, name: str, example: str) -> None:
    if not is_right:
        raise ValueError(
            f"the setting {name} has an invalid value; write for example {name} = {example}"
        )


def _filled(name: str, text: Any, example: str, **values: object) -> str:
    _expect(isinstance(text, str), name, f'"{example}"')
    try:
        return str(text.format(**values))
    except LookupError, ValueError, AttributeError:
        known = ", ".join(f"{{{key}}}" for key in values)
        raise ValueError(
            f"the only placeholders allowed in the setting {name} are {known}; for a literal "
            f"brace, write {{{{ or }}}}"
        ) from None


def _by_peer(members: Mapping[str, Any], name: str, default: str) -> list[str]:
    given = members.get(name, default)
    if not isinstance(given, list | tuple):
        given = [_filled(name, given, default, n=n) for n in range(1, MAX_PEERS + 1)]
    _expect(given and all(isinstance(item, str) and item for item in given), name, f'"{default}"')
    short = {item if name == "ips" else item.partition(".")[0] for item in given}
    if len(short) < len(given):
        raise ValueError(
            f'the setting `{name}` must be different for each peer, as in "{default}"; if the '
            "peers share one host, use the setting `ports` instead"
        )
    return list(given)


def _ports(given: Any) -> list[list[int]]:
    _expect(isinstance(given, list | tuple | range), "ports", "range(5001, 5011)")
    ports = [
        list(entry) if isinstance(entry, list | tuple) else [entry] for entry in given[:MAX_PEERS]
    ]
    every = [port for of_peer in ports for port in of_peer]
    are_ports = all(ports) and all(type(port) is int and 0 < port < 65536 for port in every)
    _expect(are_ports and len(set(every)) == len(every), "ports", "range(5001, 5011)")
    return ports
