"""Renew the parts of the manual that are generated from the code; ``make manual`` runs it.

A part lies between ``<!-- generated: NAME -->`` and ``<!-- end -->``. `PARTS` has the function that
returns its Markdown; further words after NAME are its arguments.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict
from inspect import cleandoc, getdoc
from pathlib import Path
from textwrap import fill
from typing import Any, get_args

import click
import msgspec

from ringscope import saved_run, scenario
from ringscope.cli import main
from ringscope.cli.sweep import MEASURES
from ringscope.course.lessons import lesson_file
from ringscope.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.course.rules import RULES
from ringscope.events import AnyEvent
from ringscope.faults.palette import FaultForm, palette
from ringscope.grader import log_file, strict
from ringscope.grader.logged_run import LIMITS as REPLAY
from ringscope.history import measures, perfetto, shiviz
from ringscope.run_engine import GRADED_PEERS
from ringscope.server.commands import EVENTS
from ringscope.server.commands.inspect import MAX_MESSAGES
from ringscope.server.limits import MAX_LOCAL_PEERS, MAX_STEP, ServerLimits
from ringscope.server.problems import ProblemKind
from ringscope.server.web.openapi import openapi

DOCS = Path(__file__).parent
WIDTH = 100
#: The site cuts longer lines of code off.
CODE_WIDTH = 85
_PART = re.compile(r"(<!-- generated: (.+?) -->\n).*?(?=<!-- end -->)", re.DOTALL)


def renewed(text: str) -> str:
    """Return a page with its generated parts as the code has them now."""

    def part(found: re.Match[str]) -> str:
        name, *arguments = found[2].split()
        return f"{found[1]}\n{PARTS[name](*arguments).strip()}\n\n"

    return _PART.sub(part, text)


# --- Texts ----------------------------------------------------------------------------------------


def markdown(text: str) -> str:
    """Return a docstring as Markdown; options of the command line become code."""

    def prose(part: str) -> str:
        part = re.sub(r"(?<=[.:;?!]) +", " ", part).replace("<", "&lt;")
        return re.sub(r"(?<!\w)--[a-z]+", r"`\g<0>`", part)

    parts = re.split("`+([^`]+)`+", cleandoc(text))  # every second one is code
    return "".join(f"`{part}`" if i % 2 else prose(part) for i, part in enumerate(parts))


def fields(text: str) -> str:
    """Return a docstring as Markdown, with its lines ``field: meaning`` as a list."""
    field = r"[a-z]\w*(?:\[i\])?"

    def item(found: re.Match[str]) -> str:
        return "- " + re.sub(field, r"`\g<0>`", found[0])

    text = re.sub(r"\n(?=Raises )", "\n\n", cleandoc(text))
    text = re.sub(rf"^{field}(?:, {field})*(?=: )", item, text, flags=re.MULTILINE)
    return markdown(re.sub(rf"(?<=; )({field})(?=: )", r"`\1`", text))


def in_a_row(text: str) -> str:
    """Return a docstring as the cell of a table."""
    return " ".join(markdown(text).replace("|", "\\|").split())


def table(*columns: str, rows: Iterable[Sequence[str]]) -> str:
    """Return a table."""
    lines = [columns, ["---"] * len(columns), *rows]
    return "\n".join(f"| {' | '.join(line)} |".replace("|  |", "| |") for line in lines)


# --- The command line -----------------------------------------------------------------------------


def commands() -> str:
    """Return a section for each command, from its own help."""
    context = click.Context(main, info_name="ringscope")
    found = {name: main.get_command(context, name) for name in main.list_commands(context)}
    return "\n\n".join(_command(name, one, context) for name, one in found.items() if one)


def _command(name: str, command: click.Command, context: click.Context) -> str:
    own = click.Context(command, info_name=name, parent=context)
    arguments = " ".join(command.collect_usage_pieces(own)[1:])  # the first is [OPTIONS]
    usage = [f"`{own.command_path} {arguments}`"] if arguments else []
    options = [_option(one) for one in command.params if isinstance(one, click.Option)]
    parts = f"### {own.command_path}", *usage, *_help(command), "\n".join(options)
    return "\n\n".join(parts).strip()


def _help(command: click.Command) -> Iterator[str]:
    """Yield the paragraphs of a help text; those that click does not wrap are code."""
    for paragraph in cleandoc(command.help or "").split("\n\n"):
        example = paragraph.removeprefix("\b\n")
        text = re.sub(r"docs/([\w-]+\.md)", r"[\1](\1)", markdown(paragraph))
        yield text if example == paragraph else f"```sh\n{example}\n```"


def _option(option: click.Option) -> str:
    names = " / ".join([*option.opts, *option.secondary_opts])
    values = option.metavar or ("" if option.is_flag else option.type.name.split()[0].upper())
    if isinstance(option.type, click.Choice):
        values = "|".join(option.type.choices)
    default = option.show_default if isinstance(option.show_default, str) else option.default
    shown = f" (default: {default})" if option.show_default and default is not None else ""
    return f"- `{f'{names} {values}'.strip()}`: {markdown(option.help or '')}{shown}"


# --- Events and the types of REST -----------------------------------------------------------------

_REFERENCE = "#/components/schemas/"
#: The types of answers that the manual explains; the server describes the others.
TYPES = (
    "RunInfo", "Comparison", "Explanation", "Step", "Grading", "Report", "Check", "LostPoints",
    "LogGrading", "LogSetGrade", "LogOf", "Hunt", "Finding", "Broken",
)  # fmt: skip


def events() -> str:
    """Return a section for each event of a recording."""
    kinds = get_args(AnyEvent)
    _, schemas = msgspec.json.schema_components(
        kinds, schema_hook=lambda _: {"type": "string"}, ref_template=_REFERENCE + "{name}"
    )
    return "\n\n".join(_struct(kind.__name__, schemas[kind.__name__]) for kind in kinds)


def errors() -> str:
    """Return the kinds of errors of the server."""
    return ", ".join(f"`{kind}`" for kind in get_args(ProblemKind)) + "."


def types() -> str:
    """Return a section for each of `TYPES`."""
    schemas = openapi()["components"]["schemas"]
    return "\n\n".join(_struct(name, schemas[name]) for name in TYPES)


def _struct(name: str, schema: Mapping[str, Any]) -> str:
    columns = [
        f"{field}: {type_name(kind)}".replace(" ", "\0")
        for field, kind in schema["properties"].items()
        if field != "event"
    ]
    listed = fill(
        ", ".join(columns), CODE_WIDTH, break_on_hyphens=False, break_long_words=False
    ).replace("\0", " ")
    meaning = fields(schema.get("description", "")).replace("None", "null")
    return f"### {name}\n\n{meaning}\n\n```ts\n{listed}\n```"


def type_name(schema: Mapping[str, Any]) -> str:
    """Return a JSON schema in the notation of TypeScript."""
    if "$ref" in schema:
        return str(schema["$ref"]).removeprefix(_REFERENCE)
    if "enum" in schema:
        return " | ".join(f'"{value}"' for value in schema["enum"])
    if "anyOf" in schema:
        return " | ".join(map(type_name, schema["anyOf"]))
    if "prefixItems" in schema:
        return f"[{', '.join(map(type_name, schema['prefixItems']))}]"
    if schema.get("type") == "array":
        item = type_name(schema.get("items", {}))
        return f"({item})[]" if " | " in item else f"{item}[]"
    return str(schema.get("type", "any"))


# --- REST and sockets -----------------------------------------------------------------------------


def rest(tag: str) -> str:
    """Return a table of the requests with this tag; those that do the same share a row."""
    document = openapi()
    rows: dict[str, tuple[list[str], list[str]]] = {}
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            if operation["tags"] == [tag]:
                paths, answers = rows.setdefault(_request(operation, document), ([], []))
                paths.append(f"`{method.upper()} {path}`")
                answers.append(_answer(operation))
    return table(
        "request",
        "what it does, and its parameters",
        "answer",
        rows=(
            ("<br>".join(paths), request, "<br>".join(dict.fromkeys(answers)))
            for request, (paths, answers) in rows.items()
        ),
    )


def _request(operation: Mapping[str, Any], document: Mapping[str, Any]) -> str:
    """Return what a request does, and what can be sent with it."""
    sent = {one["name"]: one["schema"] for one in operation["parameters"] if one["in"] == "query"}
    for body in operation.get("requestBody", {}).get("content", {}).values():
        schema = body["schema"]
        if "$ref" in schema:
            schema = document["components"]["schemas"][type_name(schema)]
        sent = schema.get("properties", {}) | sent
    parts = [in_a_row(operation["summary"]), *(_parameter(*one) for one in sent.items())]
    return "<br>".join(parts)


def _parameter(name: str, schema: Mapping[str, Any]) -> str:
    """Return a parameter with its default, if that says something, and its meaning."""
    default = f" = {schema['default']:g}" if schema.get("default") and _is_number(schema) else ""
    kinds = [schema, *schema.get("anyOf", ())]
    meaning = next((one["description"] for one in kinds if "description" in one), "")
    return f"`{name}{default}`" + (f": {in_a_row(meaning)}" if meaning else "")


def _is_number(schema: Mapping[str, Any]) -> bool:
    return schema.get("type") in ("integer", "number")


def _answer(operation: Mapping[str, Any]) -> str:
    """Return the type of a good answer, with a link to it if the manual explains it."""
    [answer, *_] = (one for code, one in operation["responses"].items() if code[0] == "2")
    for media, content in answer.get("content", {}).items():
        kind = type_name(content["schema"])
        if media != "application/json":
            return f"`{media}`"
        name = kind.removesuffix("[]")
        return f"[{name}](#{name.lower()}){kind[len(name) :]}" if name in TYPES else f"`{kind}`"
    return "nothing"


def sockets() -> str:
    """Return a table of what a client can ask over Socket.IO."""
    rows = []
    for name, command in EVENTS.items():
        fields = msgspec.structs.fields(command.arguments)
        payload = ", ".join(one.encode_name + "?" * (not one.required) for one in fields)
        meaning = in_a_row(getdoc(command.function) or "")
        rows.append((f"`{name}`", f"`{{{payload}}}`", meaning, f"`{command.return_type.__name__}`"))
    return table("event", "payload", "what it does", "answer", rows=rows)


_LIMITS = """
- **Files**: scenarios of {conf:,} bytes, within the [ranges of their settings](scenarios.md);
  lessons of {lesson:,} bytes; logs of {log_mib} MiB and {lines:,} lines;
  [archives](input.md#archives).
- **Exports**: HTML of {graded} peers and {cells:,} cells (peers² × ticks); ShiViz of {shiviz}
  peers; Perfetto of {perfetto:,} messages.
- **Run**: {peers:,} peers, {ticks:,} ticks, {keys:,} keys; {timeline:,} timeline lines that name
  {named:,} peers in all; {gossip:,} gossip entries per tick (peers² × `FANOUT`); {actions:,}
  injected actions; steps of {step:,} ticks.
- **All runs**: {running} advance (unwatched ones are paused); {large} have more than {local} peers
  (unwatched ones leave memory); {stored_runs:,} are stored (the client with the most loses its
  oldest unwatched one). {stored_scenarios} scenarios.
- **Requests** of a client: {rate} a second, {burst} at once, more are delayed. Each kB of a body
  counts as one, up to 100. Bodies have {upload:,} bytes.
- **Connections**: {connections:,} (the client with the most loses one); idle ones end after 60 s.
  Per socket {waiting} unanswered commands and {watched} watched runs.
- **Answers**: {events:,} events, {messages:,} messages, {log_lines} lines of a log. At once one
  comparison, exports of {transcripts} large runs, and questions about messages of {inquiries}.
- **Gradings**: {jobs} at once, each with {grade_files} scenarios, {grade_cells:,} runs,
  {grade_peers:,} peers and {grade_seconds:,.0f} s of processor time. Runs of up to {graded} peers
  are graded while they play.
- **Searches**: {hunts} at once, with {hunt_peers} peers, for {hunt_seconds:.0f} s.
- **Experiments**: {experiments} at once, each with {experiment_runs:,} runs and
  {experiment_seconds:.0f} s of processor time.
- **Lectures**: {phones:,} phones and {polls} questions each; the latest {lectures:,} are stored.
  {lessons:,} lessons with a short address.
- **Uploads of logs**: {log_jobs} at once (others wait {log_wait:.0f} s), each with {log_upload:,}
  bytes, {log_files:,} files, {log_sets:,} log sets, {log_unpacked:,} bytes unpacked and
  {log_seconds:.0f} s of processor time, {log_patience:.0f} s per set.
- **Stored logs**: {log_bytes:,} bytes each, {log_kept:,} compressed per upload; {log_gradings}
  uploads and {log_room:,} bytes in all (the oldest make room). Replays have {replay.peers:,} peers,
  {replay.ticks:,} ticks and {replay.records:,} lines about peers and operations.
"""


def limits() -> str:
    """Return a list of what a server accepts."""
    return _LIMITS.format(
        **asdict(ServerLimits()),
        conf=scenario.MAX_FILE,
        lesson=lesson_file.MAX_FILE,
        log_mib=log_file.MAX_BYTES >> 20,
        lines=log_file.MAX_LINES,
        cells=saved_run.MAX_CELLS,
        shiviz=shiviz.MAX_PEERS,
        perfetto=perfetto.MAX_MESSAGES,
        step=MAX_STEP,
        local=MAX_LOCAL_PEERS,
        graded=GRADED_PEERS,
        messages=MAX_MESSAGES,
        replay=REPLAY,
    )


# --- Faults, measures and rules -------------------------------------------------------------------


def faults(on: str) -> str:
    """Return a section for each fault that befalls ``on``, which is ``peers`` or ``network``."""
    return "\n\n".join(_fault(fault) for fault in palette() if fault.on == on)


def _fault(fault: FaultForm) -> str:
    examples = {field.name: field.example for field in fault.fields}
    parts = [f"`AT 100 {fault.line()}`"]
    if fault.ends not in ("", "HEAL"):
        parts.append(f"ended by `{fault.ends.format(**examples)}`")
    if fault.demo:
        place = "faults/" * (DOCS.parent / f"testcases/faults/{fault.demo}.conf").exists()
        parts.append(f"shown by [`{fault.demo}`](../testcases/{place}{fault.demo}.conf)")
    return f"### {fault.title}\n\n{fill(fault.paragraph, WIDTH)}\n\n{', '.join(parts)}"


def list_measures() -> str:
    """Return a table of the measures, with the columns of each."""
    texts = {name: fields(getdoc(getattr(measures, name)) or "") for name in MEASURES}
    rows = (
        (f"`{name}`", text.replace("\n\n", "\n").replace("\n- ", "<br>"))
        for name, text in texts.items()
    )
    return table("measure", "columns", rows=rows)


def official() -> str:
    """Return a table of the official checks."""
    named = ((*name.partition("."), rule) for name, rule in RULES.items())
    return _checks((test, part, rule.points, rule.text) for test, _, part, rule in named)


def strict_rules() -> str:
    """Return a table of the strict checks."""
    return _checks(
        (MEMBERSHIP_TESTS.get(test, test), rule.part, rule.points, rule.text)
        for test, rules in strict.RULES.items()
        for rule in rules
    )


def _checks(checks: Iterable[tuple[str, str, int, str]]) -> str:
    """Return a table of checks; those that differ only in test and points share a row."""
    rows: dict[tuple[str, str], tuple[str, dict[int, str]]] = {}
    for test, part, points, text in checks:
        text = re.sub("the grader wants ", "", text, flags=re.IGNORECASE).format(test="operation")
        text = text[0].upper() + text[1:]
        _, tests = rows.setdefault((part, text.replace("update", "read")), (text, {}))
        tests[points] = f"{tests[points]}, {test}" if points in tests else test
    cells = (
        (f"`{part}`", "; ".join(f"{names}: {points}" for points, names in tests.items()), text)
        for (part, _), (text, tests) in rows.items()
    )
    return table("check", "points by test", "rule", rows=cells)


PARTS: Mapping[str, Callable[..., str]] = {
    "commands": commands,
    "errors": errors,
    "events": events,
    "faults": faults,
    "limits": limits,
    "measures": list_measures,
    "official": official,
    "rest": rest,
    "sockets": sockets,
    "strict": strict_rules,
    "types": types,
}

if __name__ == "__main__":
    for page in sorted(DOCS.glob("*.md")):
        old = page.read_text(encoding="utf-8")
        if (new := renewed(old)) != old:
            page.write_text(new, encoding="utf-8")
            print(f"renewed {page.name}")
