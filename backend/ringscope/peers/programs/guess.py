"""Generate a `Program` class by guessing its settings from the source, without running it."""

import ast
import json
import re
import warnings
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.python.loading.whole_folder import read_folder

#: Matches a host name whose first label ends with a number or a format field, as in `vm01.cs.edu`.
_HOST = re.compile(
    r"\b([a-z][a-z0-9-]*?)(\d\d?|\{[^{}]*\}|%\d*[ds])"
    r"((?:\.[a-z][a-z0-9-]+)*\.(?:edu|org|com|net|local))\b"
)
#: Matches a quoted host name with a digit in its first label, followed by a domain or a port.
_NAMED_HOST = re.compile(
    r"['\"]([a-z][a-z-]*\d[a-z0-9-]*)"
    r"(?:((?:\.[a-z][a-z0-9-]+)*\.(?:edu|org|com|net|local|internal))['\":]|(?:['\"], ?|:)\d{4})"
)
_PORT = re.compile(r"(?i)(?:port\w* = |\d[\w.-]*(?:', |:))([1-9]\d{3,4})\b")
_ADDRESS = re.compile(
    r"(?<![\d.])(?!0\.|127\.|255\.|8\.8\.|1\.1\.1)(?:\d{1,3}\.){3}\d{1,3}(?![\d.])"
)
_LOCAL_PORT = re.compile(r"(?:localhost|127\.0\.0\.1)\W{1,4}(\d{4,5})\b")
_GROUP = re.compile(r"\[[^\n]*\.(?:edu|org|com|net|local)[^\n]* in range\(1, ?(\d+)\)")


class Guess(NamedTuple):
    """A setting for a generated `Program` class, guessed from the code. `value` is source text."""

    name: str
    value: str
    reason: str


def guess_class(folder: Path, named: str) -> tuple[str, list[Guess]]:
    """Return the source of a `Program` class for the program in `folder`, and the guesses in it.

    `named` is the path to write as the class's `folder` setting. Raises `ScenarioError` if the
    folder has no Python file, apart from files that import Ringscope.
    """
    texts = _read_texts(folder)
    modules = _program_modules(texts)
    if not modules:
        raise ScenarioError(
            f"{folder}: has no Python file; only a Python program can run as the peers"
        )
    main = max(modules, key=lambda path: _score(path, modules))
    source = "\n".join(modules[file] for file in _reached(main, modules))
    data = (text for path, text in texts.items() if _is_data(Path(path), source))
    addresses = list(_guess_addresses("\n".join([source, *data])))
    arguments = list(_arguments(modules[main], _known_values(source, addresses)))
    reason = "the most likely main file"
    if arguments:
        reason += ", with arguments guessed from their names"
    guesses = [Guess("command", json.dumps(" ".join([main, *arguments])), reason), *addresses]
    if re.search(r"input\(|stdin", source):
        guesses += _commands(source)
    return _class_source(folder.name, named, guesses), guesses


def _read_texts(folder: Path) -> dict[str, str]:
    files = read_folder(folder, 1_000_000).files
    return {
        Path(path).relative_to(folder).as_posix(): content.decode(errors="replace")
        for path, content in files.items()
    }


def _program_modules(texts: Mapping[str, str]) -> dict[str, str]:
    """Return the Python files without their comments, except those that import Ringscope."""
    modules = {
        path: _without_comments(text) for path, text in texts.items() if path.endswith(".py")
    }
    return {path: text for path, text in modules.items() if "import ringscope" not in text}


def _known_values(source: str, addresses: list[Guess]) -> dict[str, str]:
    """Return the guesses from which `_value` derives command-line arguments."""
    known = {guess.name: guess.value for guess in addresses}
    ports = Counter(_PORT.findall(source))
    known["port"] = max(ports, key=ports.__getitem__, default="9000")
    if re.search(r"(?i)introducer\w*\.r?split\(':'", source):
        known["introducer"] = "{host}:{port}"
    return known


def _class_source(folder_name: str, folder_setting: str, guesses: list[Guess]) -> str:
    words = re.findall("[A-Za-z][A-Za-z0-9]*", folder_name)
    name = "".join(word.capitalize() for word in words) or "Mine"
    lines = [f"folder = {json.dumps(folder_setting)}"]
    lines += (f"{guess.name} = {guess.value}" for guess in guesses)
    body = "".join(f"    {line}\n" for line in lines)
    return f"import ringscope as rs\n\n\nclass {name}(rs.Program):\n{body}"


def _tree_of(text: str) -> ast.Module | None:
    with (
        suppress(SyntaxError, ValueError, RecursionError),
        warnings.catch_warnings(action="ignore"),
    ):
        return ast.parse(text)
    return None


def _without_comments(text: str) -> str:
    """Remove the comments from Python source, since they often contain outdated settings."""
    with suppress(RecursionError):
        if tree := _tree_of(text):
            return ast.unparse(tree)
    return text


def _is_data(path: Path, source: str) -> bool:
    """Return whether the program with the text `source` probably reads the data file `path`.

    We search such files for the peers' host names. A README, for example, may name other hosts.
    """
    is_likely = path.name in source or re.search("host|peer|node|member|conf|intro", path.stem)
    return bool(is_likely) and path.suffix not in (".py", ".md")


def _commands(source: str) -> Iterator[Guess]:
    """Guess what a user must type to make the program join and leave, such as `join` or `1`."""
    for name, word in (("types", "join"), ("leaves", "leave")):
        for typed in (word, *re.findall(rf"(?i)(\d)[.):] ?{word}", source)):
            if re.search(rf"(?:[=!]=|case|in [(\[]|startswith\() ?['\"]{typed}['\"]", source):
                yield Guess(name, f'"{typed}"', "the program reads this command")
                break


def _reached(main: str, modules: Mapping[str, str]) -> list[str]:
    """Return `main` and the files that it seems to import, directly or not."""
    found = [main]
    for path in found:  # The list grows during the loop.
        imports = re.findall(r"(?m)^\s*(?:from|import) .*", modules[path])
        words = set(re.findall(r"\w+", " ".join(imports)))
        found += (file for file in modules if Path(file).stem in words and file not in found)
    return found


def _score(path: str, modules: Mapping[str, str]) -> tuple[object, ...]:
    source = "".join(modules[file] for file in _reached(path, modules))
    is_imported = any(path in _reached(other, modules)[1:] for other in modules if other != path)
    is_tool = re.search("client|test|setup|plot|grep|log|kill|control", path)
    serves = re.search(r"\.bind\(|start_server|create_\w+_endpoint|\.run\(|Server\(", source)
    starts = "__main__" in modules[path] or not is_imported
    return bool(serves), starts, not is_tool, "SOCK_DGRAM" in source, len(source)


def _hosts(text: str) -> str:
    """Guess the `hosts` setting as Python source, or return "" if `text` names no hosts."""
    pattern = _host_pattern(text)
    named = _named_hosts(text)
    if len(named) > 2 and set(named) - {pattern.format(n=n) for n in range(1, 11)}:
        return json.dumps(named[:10])  # The pattern does not cover these names.
    if not pattern:
        return ""
    if end := _GROUP.search(text):
        return f"[f{json.dumps(pattern)} for n in range(1, {end[1]})]"
    return json.dumps(pattern)


def _host_pattern(text: str) -> str:
    """Return the most frequent form of numbered host name, such as "vm{n:02}.cs.edu", or ""."""
    patterns = Counter[str]()
    for stem, number, domain in _HOST.findall(text):
        if number.isdecimal():
            is_padded = len(number) == 2
        else:
            is_padded = "02" in number or "zfill" in number
        field = "{n:02}" if is_padded else "{n}"
        patterns[stem + field + domain] += 1
    return max(patterns, key=patterns.__getitem__, default="")


def _named_hosts(text: str) -> list[str]:
    """Return the host names that `text` spells out, without a domain that the program appends."""
    adds_domain = re.search(r"hostname(?:\(\))? \+ '\.", text)
    by_label = {}
    for label, domain in _NAMED_HOST.findall(text):
        by_label[label] = label if adds_domain else label + domain
    return list(by_label.values())


def _guess_addresses(text: str) -> Iterator[Guess]:
    if hosts := _hosts(text):
        yield Guess("hosts", hosts, "like the names in the program")
    ips = list(dict.fromkeys(_ADDRESS.findall(text)))[:10]
    if len(ips) >= 3:
        yield Guess("ips", json.dumps(ips), "the program mentions these addresses")
    elif ips:
        net, _, last = ips[-1].rpartition(".")
        invented = [f"{net}.{(int(last) + n) % 254 + 1}" for n in range(20)]
        reason = f"the program mentions {ips[0]}; other addresses are invented"
        yield Guess("ips", json.dumps(list(dict.fromkeys(ips + invented))[:10]), reason)
    if not (hosts or ips) and re.search(r"localhost|127\.0\.0\.1", text):
        ports = list(dict.fromkeys(map(int, _LOCAL_PORT.findall(text))))[:10]
        first = ports[0] if ports else 5001
        value = str(ports) if len(ports) > 2 else f"range({first}, {first + 5})"
        yield Guess("ports", value, "the program mentions localhost, and no other host")


def _arguments(text: str, known: Mapping[str, str]) -> Iterator[str]:
    """Guess the command-line arguments from the use of `argparse`, `getopt` and `sys.argv`."""
    nodes = ast.walk(tree) if (tree := _tree_of(text)) else ()
    calls = [node for node in nodes if isinstance(node, ast.Call) and node.args]
    for call in sorted(calls, key=lambda call: call.lineno):
        if getattr(call.func, "attr", "") == "add_argument":
            yield from _required_argparse_words(call, known)
        elif ast.unparse(call.func).endswith("getopt"):
            for name in re.findall(r"'([\w-]+)='", ast.unparse(call)):
                if (value := _value(name, known)) != name.upper():
                    yield from (f"--{name}", value)
    taken = {int(at): name for name, at in re.findall(r"(\w+) *=[^=\n]*?argv\[([1-9])\]", text)}
    for position in range(1, 1 + max(taken, default=0)):
        yield _value(taken.get(position, "argument"), known)


def _required_argparse_words(call: ast.Call, known: Mapping[str, str]) -> list[str]:
    """Return the words to pass for a call of `add_argument`, or [] if the argument is optional."""
    name = ast.unparse(call.args[-1]).strip("'")
    options = {keyword.arg: ast.unparse(keyword.value) for keyword in call.keywords}
    if name[0] == "-":
        return [name, _value(name, known)] if options.get("required") == "True" else []
    return [] if options.get("nargs") in ("'?'", "'*'") else [_value(name, known)]


def _value(name: str, known: Mapping[str, str]) -> str:
    """Guess the value of a command-line argument from its name, or return the name in capitals.

    `known` has the guesses so far, under keys such as "hosts", "port" and "introducer".
    """
    words = set(re.findall("[a-z]+", re.sub("(?<=[a-z])(?=[A-Z])", "_", name).lower()))
    is_local = "ports" in known
    if words & {"introducer", "intro", "seed", "contact", "bootstrap", "leader"}:
        first = re.search(r"\d+", known["ports"]) if is_local else None
        host = known.get("hosts", '"vm{n}"').split('"')[1].format(n=1)
        port = first[0] if first else known["port"]
        host = "127.0.0.1" if is_local else host
        form = "{port}" if "port" in words else known.get("introducer", "{host}")
        return form.format(host=host, port=port)
    if "port" in words:
        return "{port}" if is_local else known["port"]
    for keywords, value in (
        ({"ip", "address", "addr"}, "{ip}"),
        ({"host", "hostname"}, "{host}"),
        ({"id", "number", "num", "index", "vm", "name"}, "{n}"),
    ):
        if words & keywords:
            return value
    return name.strip("-").upper()
