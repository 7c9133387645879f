"""Let a `.conf` set the constants of a user's node, in addition to the built-in settings."""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, Literal, NoReturn

import msgspec

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.python.constants import WORD, Constant, NodeConstants
from ringscope.simulation.scenario.conf_syntax import MAX_ERRORS, ErrorCollector, parse_entries
from ringscope.simulation.scenario.ineffective_lines import find_constant
from ringscope.simulation.scenario.node_capabilities import settable_constants
from ringscope.simulation.scenario.rules import NEWEST_RULES, NODE_SETTINGS
from ringscope.simulation.scenario.settings import (
    RESERVED_SETTINGS,
    SETTINGS,
    Setting,
    is_free_name,
    word_of,
)
from ringscope.simulation.scenario.spelling import respell
from ringscope.support.intake.values import (
    UnreadableError,
    read_choice,
    read_flag,
    read_number,
    read_whole,
    read_word,
)
from ringscope.support.lazy import lazy_pattern

if TYPE_CHECKING:
    from ringscope.peers.python.loading.code import NodeCode

#: Matches the lines that may set `NODE` or `RULES`, and the next line, where the value may be.
_NODE_OR_RULES = lazy_pattern(r"(?im)^.*(?:node|rules).*(?:\n(?!AT ).*)?")
_PLAIN_KEY = lazy_pattern(r"(?m)^([A-Z][A-Z0-9_]{0,60}):")

type _Kind = Literal["flag", "number", "word"]
_KINDS: dict[type, _Kind] = {bool: "flag", int: "number", float: "number", str: "word"}


class NodeSetting(msgspec.Struct, frozen=True):
    """A constant of a node that a scenario can set. Values are written as in a `.conf`.

    Attributes:
        value: The value in this scenario.
        default: The value in the node's class.
        meaning: The comment next to the constant in the node's code.
        choices: The allowed words. The list is empty if the value is not restricted to a list.
    """

    name: str
    kind: _Kind
    value: str
    default: str
    meaning: str
    choices: Sequence[str]


def node_settings(
    constants: Iterable[Constant], value_of: Callable[[str], Any]
) -> list[NodeSetting]:
    """Describe `constants` for a settings form. `value_of` returns a constant's current value."""
    return [
        NodeSetting(
            name, _KINDS[type(default)], word_of(value_of(name)), word_of(default), meaning, choices
        )
        for name, default, meaning, choices, *_ in constants
    ]


def settings_with(constants: NodeConstants) -> Mapping[str, Setting]:
    """Return the built-in settings plus one setting for each of the node's `constants`.

    A constant with the name of one of `RESERVED_SETTINGS` is parsed by that setting. A constant
    replaces any other built-in setting of its name, which then keeps its default.
    """
    if not constants:
        return SETTINGS
    # The order matters too: if two names differ only in underscores, the parser prefers the first.
    settings = dict(RESERVED_SETTINGS)
    for name, constant in constants.items():
        settings.setdefault(name, _setting(constant, constants.words))
    for name, setting in SETTINGS.items():
        settings.setdefault(name, setting)
    return settings


def settings_for(code: "NodeCode", rules: int = NEWEST_RULES) -> Mapping[str, Setting]:
    """Return the settings that a scenario can use with this node: built-in ones and constants."""
    return settings_with(settable_constants(code, "NODE", rules))


def find_node_and_rules(text: str, rules: int) -> tuple[str | None, int]:
    """Return the values of the settings `NODE` and `RULES` in the `.conf` `text`.

    A missing `NODE` gives None. A missing `RULES` (the simulator's version) gives `rules`.
    """
    # This is much faster than the pattern, which would block a server on a long text.
    lowered = text.casefold()
    if "node" not in lowered and "rules" not in lowered:
        return None, rules
    found: dict[str | None, str] = {}
    with suppress(ScenarioError):  # The full parse reports any error later.
        lines = "\n".join(_NODE_OR_RULES.findall(text.replace("\r\n", "\n").replace("\r", "\n")))
        ignored = ErrorCollector("", keep=True)
        for entry in parse_entries(respell(lines, ignored), ignored):
            found[entry.key] = entry.value
        if "RULES" in found:
            rules = SETTINGS["RULES"].read(found["RULES"])
    return found.get("NODE"), rules


def settings_in(text: str, rules: int) -> Mapping[str, Setting]:
    """Return the settings that are allowed in `text`, which depend on its `NODE` and `RULES`.

    `rules` applies if the text has no `RULES` line. This loads the node that the text names.
    """
    node, rules = find_node_and_rules(text, rules)
    if node is None:
        return SETTINGS
    names = list(filter(is_free_name, _PLAIN_KEY.findall(text)[:MAX_ERRORS]))
    from ringscope.peers.python.loading.files import find_node

    try:
        code = find_node(node)
    # Accept any constant, so that the missing node is the only error that is reported.
    except ScenarioError:
        return {**SETTINGS, **{name: Setting(name, name.lower(), str, "1", "") for name in names}}
    settings = {**settings_for(code, rules)}
    for name in names:
        if name not in settings and (definition := find_constant(code, (name,))):
            refuse = partial(_refuse, definition, code, name)
            settings[name] = Setting(name, name.lower(), refuse, "1", "")
    return settings


def _refuse(definition: str, code: "NodeCode", name: str, _: str) -> NoReturn:
    """Raise `ScenarioError` for a name that the node's code defines, but a scenario cannot set.

    `definition` says where `name` is defined.
    """
    if code.language == "C++":
        raise ScenarioError(
            f"{definition}, but a scenario cannot set a constant of C++ code; remove this line, "
            "and change the value in the code"
        )
    if name in code.constants:
        raise ScenarioError(
            f"{definition}, but a scenario can only set this constant with RULES: {NODE_SETTINGS} "
            "or later"
        )
    raise ScenarioError(
        f"{definition}, but a scenario can only set a constant that is defined in a Node class "
        "and is a number, a flag or a word"
    )


def _setting(constant: Constant, words: Collection[str]) -> Setting:
    readers: dict[type, Any] = {bool: read_flag, int: read_whole, float: read_number}
    reader = readers.get(type(constant.default), partial(_read_word, words=words))
    if constant.choices:
        reader = partial(read_choice, choices=constant.choices)
    name = constant.name
    return Setting(name, name.lower(), reader, word_of(constant.default), constant.meaning)


def _read_word(text: str, words: Collection[str]) -> str:
    """Parse one word. If it matches one of the `words` in the node's code, use that spelling."""
    word = read_word(text)
    if not WORD.fullmatch(word):
        raise UnreadableError("one word", text)
    with suppress(UnreadableError):
        return read_choice(word, words)
    return word
