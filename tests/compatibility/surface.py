"""List everything that a program can rely on, a line each: ``python surface.py > surface.txt``.

A release keeps every line of the one before: `test_surface.py` compares.  Lines may be added.
"""

import inspect
from collections.abc import Iterator
from typing import Any

import click
import msgspec

import ringscope as rs
from ringscope.cli import main
from ringscope.events import AnyEvent
from ringscope.faults.registry import VERBS
from ringscope.scenario.rules import RULES
from ringscope.scenario.settings import SETTINGS
from ringscope.server.commands import EVENTS
from ringscope.server.web.openapi import openapi
from ringscope.server.wire import SERVER_EVENTS


def surface() -> list[str]:
    """Return all lines, sorted."""
    parts = library(), commands(main, "ringscope"), rest(), sockets(), scenarios(), events()
    return sorted({line for part in parts for line in part})


def library() -> Iterator[str]:
    """Yield what ``import ringscope as rs`` brings, with parameters and members."""
    for name in dir(rs):
        yield from members(f"rs.{name}", getattr(rs, name))


def members(name: str, value: Any) -> Iterator[str]:
    """Yield a name, its parameters if it can be called, and those of its public members."""
    yield name
    if inspect.isclass(value) or inspect.ismodule(value):
        module = value.__name__ if inspect.ismodule(value) else value.__module__
        for part, found in vars(value).items():
            is_own = getattr(found, "__module__", module) == module
            is_own |= inspect.isclass(value) and part in getattr(value, "_fields", ())
            if not part.startswith("_") and is_own and not inspect.ismodule(found):
                yield from members(f"{name}.{part}", found)
    if callable(value) and not (inspect.isclass(value) and issubclass(value, Exception)):
        for parameter in inspect.signature(value).parameters.values():
            if not parameter.name.startswith("_"):
                needed = parameter.default is parameter.empty and parameter.kind not in (2, 4)
                yield f"{name}({parameter.name}){' needed' if needed else ''}"


def commands(command: click.Command, name: str) -> Iterator[str]:
    """Yield a command of the shell with its options, then those below it."""
    yield f"shell {name}"
    for option in command.params:
        for flag in (*option.opts, *option.secondary_opts):
            yield f"shell {name} {flag}"
        if isinstance(option.type, click.Choice):
            yield from (f"shell {name} {option.opts[0]} {choice}" for choice in option.type.choices)
    if isinstance(command, click.Group):
        context = click.Context(command)
        for subcommand in command.list_commands(context):
            found = command.get_command(context, subcommand)
            assert found is not None
            yield from commands(found, f"{name} {subcommand}")


def rest() -> Iterator[str]:
    """Yield routes with what can be sent, and the fields of every schema."""
    document = openapi()
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            route = f"rest {method.upper()} {path}"
            yield route
            yield f"{route} is {operation['operationId']} of {operation['tags'][0]}"
            yield from (f"{route} ?{parameter['name']}" for parameter in operation["parameters"])
            for media, content in operation.get("requestBody", {}).get("content", {}).items():
                yield f"{route} takes {media} {content['schema'].get('$ref', '')}".strip()
            for status, answer in operation["responses"].items():
                yield from (f"{route} {status} {media}" for media in answer.get("content", {}))
    for name, schema in document["components"]["schemas"].items():
        yield from (f"schema {name}.{field}" for field in schema.get("properties", {}))


def sockets() -> Iterator[str]:
    """Yield what can be asked over Socket.IO, and what the server sends."""
    for name, command in EVENTS.items():
        for field in msgspec.structs.fields(command.arguments):
            yield f"socket ask {name} {field.encode_name}{' needed' if field.required else ''}"
    for name, payload in SERVER_EVENTS.items():
        for field in msgspec.structs.fields(payload):
            yield f"socket hear {name} {field.encode_name}"


def scenarios() -> Iterator[str]:
    """Yield the settings of a `.conf`, and the lines of its timeline."""
    yield from (f"conf {name}: {setting.example}" for name, setting in SETTINGS.items())
    yield from (f"conf RULES: {number}" for number in RULES)
    for verb in VERBS.values():
        yield from (f"conf AT 100 {usage}" for usage in verb.usage())


def events() -> Iterator[str]:
    """Yield the fields of every event of a recording."""
    for kind in AnyEvent.__args__:
        for field in msgspec.structs.fields(kind):
            yield f"event {kind.__name__}.{field.encode_name}"


if __name__ == "__main__":
    print(*surface(), sep="\n")
