"""Renew the manual's generated parts and the outputs of its examples; `make manual` runs it.

Arguments name the pages to renew; without any, all are. `examples.py` explains the examples.

A part lies between ``<!-- generated: NAME -->`` and ``<!-- end -->``. `PARTS` has the function that
returns its Markdown; further words after NAME are its arguments.

The parts are for look-up. Details that the product shows where they are needed (`--help`, the
OpenAPI page, the keys and the palette of faults on the dashboard, the explanation of a lost point)
are not repeated.
"""

import re
import runpy
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict
from inspect import cleandoc, getdoc
from pathlib import Path
from typing import get_args

import msgspec

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.exports import perfetto, shiviz
from ringscope.analysis.lessons import lesson_file
from ringscope.analysis.runs import saved_page
from ringscope.checking.course.official import GRADED_PEERS
from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.checking.course.rubric import RULES
from ringscope.checking.history import measures
from ringscope.checking.properties import PROPERTIES
from ringscope.checking.properties.property import LivenessProperty
from ringscope.cli.group import COMMANDS, MANUAL_PAGES
from ringscope.cli.sweep import MEASURES
from ringscope.grading.dbg_log import log_file, strict
from ringscope.grading.submissions.logs.logged_run import LIMITS as REPLAY
from ringscope.server.commands.guide import MAIN_GROUP, get_group, get_request, list_routes
from ringscope.server.commands.past import MAX_MESSAGES
from ringscope.server.commands.table import EVENTS
from ringscope.server.jobs.task_kinds import _MAX_QUEUED_GRADINGS
from ringscope.server.limits import MAX_LOCAL_PEERS, ServerLimits
from ringscope.server.problems import ProblemKind
from ringscope.server.web.openapi import openapi
from ringscope.simulation import scenario
from ringscope.simulation.faults.palette import FaultForm, palette
from ringscope.simulation.faults.registry import VERBS
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.scenario.conditions import CONDITION_FORMS
from ringscope.simulation.scenario.expectations import ANSWER_FORMS
from ringscope.support.testcases import SUITE_DIR, list_tests
from ringscope.workloads.declared import DeclaredWorkload
from ringscope.workloads.shipped import WORKLOADS

ROOT = Path(__file__).parents[2]
PAGES = sorted([*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")])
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


def first_sentence(text: str) -> str:
    """Return the first sentence of a docstring as the cell of a table."""
    return re.split(r"(?<=\.) ", in_a_row(text))[0].replace("None", "null")


def names(words: Iterable[str]) -> str:
    """Return names as code, separated by commas."""
    return ", ".join(f"`{word}`" for word in words)


def table(*columns: str, rows: Iterable[Sequence[str]]) -> str:
    """Return a table."""
    head, *body = (f"| {' | '.join(line)} |" for line in (columns, *rows))
    return "\n".join([head, "|---" * len(columns) + "|", *body])


# --- The command line -----------------------------------------------------------------------------


def commands() -> str:
    """Return a table of the commands, each with a link to the page that its help names."""

    def link(name: str) -> str:
        page = MANUAL_PAGES.get(name)
        return f"[`{name}`](../{page})" if page else f"`{name}`"

    rows = ((link(name), summary) for name, (_, summary) in COMMANDS.items())
    return table("command", "what it does", rows=rows)


# --- The types of REST ----------------------------------------------------------------------------

#: The types that the reports of the command line have, too; only the server describes the others.
TYPES = ("Check", "LostPoints", "Cause", "Subject")


def main_requests() -> str:
    """Return a table of the requests that a newcomer needs first."""
    rows = (
        (f"`{get_request(route)}`", first_sentence(getdoc(route.command.function) or ""))
        for route in list_routes()
        if get_group(route) == MAIN_GROUP
    )
    return table("request", "what it does", rows=rows)


def errors() -> str:
    """Return the kinds of errors of the server."""
    return f"{names(get_args(ProblemKind))}."


def types() -> str:
    """Return a table of the fields of `TYPES`."""
    schemas = openapi()["components"]["schemas"]
    rows = ((f"`{name}`", names(schemas[name]["properties"])) for name in TYPES)
    return table("type", "fields", rows=rows)


# --- Sockets and limits ---------------------------------------------------------------------------


def sockets() -> str:
    """Return a table of what a client can ask over Socket.IO."""
    rows = []
    for name, command in EVENTS.items():
        fields = msgspec.structs.fields(command.arguments)
        payload = ", ".join(field.encode_name + "?" * (not field.required) for field in fields)
        rows.append((f"`{name} {{{payload}}}`", in_a_row(getdoc(command.function) or "")))
    return table("event and payload (`?` means optional)", "what it does", rows=rows)


_LIMITS = """
## Files and exports

These limits apply on a server and on the command line.

| what | at most |
|---|---|
| a scenario | {conf:,} bytes |
| a lesson | {lesson:,} bytes |
| a log | {log_mib} MiB, and {lines:,} lines without debug output |
| an HTML export | {graded} peers, and peers² × ticks must not exceed {cells:,} |
| a ShiViz export | {shiviz} peers |
| a Perfetto export | {perfetto:,} messages |

## One run on a server

| what | at most |
|---|---|
| size | {peers:,} peers, {ticks:,} ticks, {keys:,} keys |
| peers² × `FANOUT` | {gossip:,} |
| timeline | {timeline:,} actions, which may name peers {named:,} times in total |
| actions that you add | {actions:,} |
| grading MP1 before the run ends | {graded} peers |

## What a server keeps

A *plain* run has no label, no added action and no branch, and is no branch.

| what | at most | at the limit |
|---|---|---|
| runs in progress | {running} | Unwatched runs are paused. |
| runs in memory with C++, programs or over {local} peers | {large} | Unwatched runs are unloaded. |
| plain runs | {stored_runs:,}, and as many for guests | \
The client with the most loses its oldest run. |
| the staff's runs | {run_bytes:,} bytes | \
Old plain runs are deleted. Then new runs are refused (409). |
| guests' runs | {guest_run_bytes:,} bytes per guest, {all_guest_run_bytes:,} in total | \
The same. `GET /api/runs?guests=true` lists them. |
| scenarios | {stored_scenarios} | More are refused. |
| shared lessons | {lessons:,} | More are refused. |
| lectures | {lectures:,} | Old ones without votes are deleted. |
| the staff's classes | {class_capacity:,} bytes | More are refused (409). |
| all guests' classes | {guest_classes:,}, with {guest_class_capacity:,} bytes | \
More are refused (409). |
| other uploads | {log_gradings}, with {log_capacity:,} bytes | The oldest are deleted. |
| lines of logs | {log_bytes:,} bytes per log, {log_kept:,} compressed per upload | \
The lines are not stored. |

## Requests and answers

A client is an IP address, so students who share a router count as one.

| what | at most |
|---|---|
| connections | {connections:,} |
| requests from one client | {rate} per second. More are delayed, and large ones count as several. |
| one request | {upload:,} bytes, and 64 KiB per header |
| one socket | {waiting} unanswered commands, and {watched} watched runs |
| one response | {events:,} events, {messages:,} messages, or {log_lines} lines of a log |
| one lecture | {phones:,} phones, and {polls} questions |

## Long work on a server

| job | at once | limits of each job |
|---|---|---|
| gradings | {jobs}, and {queued} more can wait | \
{grade_files} scenarios, {grade_nodes} nodes, {grade_cells:,} runs, \
{grade_peers:,} peers, {grade_seconds:,.0f} s of processor time |
| failure searches | {hunts} | {hunt_peers} peers, {hunt_seconds:.0f} s |
| experiments | {experiments} | {experiment_runs:,} runs, \
{experiment_seconds:.0f} s of processor time |
| uploads of logs | {log_jobs} | {log_upload:,} bytes, \
{log_files:,} files, {log_sets:,} submissions, {log_unpacked:,} bytes unpacked, \
{log_seconds:.0f} s of processor time, {log_patience:.0f} s per submission |
| uploads of programs | {program_jobs} | {program_upload:,} bytes, {programs:,} programs \
({guest_programs} for a guest) |

A log can be replayed with up to {replay.peers:,} peers, {replay.ticks:,} ticks and \
{replay.records:,} lines.
"""


def limits() -> str:
    """Return the tables of what commands and servers accept."""
    return _LIMITS.format(
        **asdict(ServerLimits()),
        conf=scenario.MAX_FILE,
        lesson=lesson_file.MAX_LESSON_BYTES,
        log_mib=log_file.MAX_BYTES >> 20,
        lines=log_file.MAX_LINES,
        cells=saved_page.MAX_CELLS,
        shiviz=shiviz.MAX_PEERS,
        perfetto=perfetto.MAX_MESSAGES,
        queued=_MAX_QUEUED_GRADINGS,
        local=MAX_LOCAL_PEERS,
        graded=GRADED_PEERS,
        messages=MAX_MESSAGES,
        replay=REPLAY,
    )


# --- Faults, measures and rules -------------------------------------------------------------------


def faults(on: str) -> str:
    """Return a table of the faults of ``peers``, ``network``, ``messages`` or ``steps``."""

    def part(form: FaultForm) -> str:
        if issubclass(VERBS[form.words], StepCrash):
            return "steps"
        return "messages" if "MESSAGE" in form.words else form.on

    chosen = (fault for fault in palette() if part(fault) == on)
    return table("line", "effect", rows=map(_fault, chosen))


def _fault(fault: FaultForm) -> tuple[str, str]:
    """Return the shortest line of a fault, as a link to its scenario, and its effect."""
    parts = [fault.words]
    for field in fault.fields:
        if not field.optional and field.example:
            parts += [field.before, field.example]
    line = " ".join(filter(None, [*parts, fault.last_words]))
    # GitHub and the site have no common way to escape a bar between backticks.
    line = f"<code>{line.replace('|', '&#124;')}</code>" if "|" in line else f"`{line}`"
    if fault.demo:
        folder = "faults/" * (ROOT / f"testcases/faults/{fault.demo}.conf").exists()
        line = f"[{line}](../../testcases/{folder}{fault.demo}.conf)"
    return line, first_sentence(fault.paragraph)


def operations() -> str:
    """Return a table of the client operations."""
    rows = (
        (
            f"`AT 150 {operation.usage()[0]}`",
            first_sentence(operation.__doc__ or ""),
            operation.refusal,
        )
        for operation in OPERATIONS.values()
    )
    return table("line", "operation", "it fails if the key", rows=rows)


def answers() -> str:
    """Return a table of the answers that `EXPECT` can require."""
    rows = ((f"`EXPECT {form.example}`", form.meaning) for form in ANSWER_FORMS)
    return table("expectation", "meaning", rows=rows)


def conditions() -> str:
    """Return a table of the conditions of expectations and lessons."""
    rows = ((f"`{form.example}`", form.meaning) for form in CONDITION_FORMS)
    return table("condition", "meaning", rows=rows)


def suite() -> str:
    """Return a table of the shipped tests, each with its first comment."""
    rows = []
    for path in list_tests(SUITE_DIR):
        test = scenario.load_scenario(path)
        link = f"[{test.name}](../../testcases/suite/{path.name})"
        rows.append((link, str(test.points), test.text.splitlines()[0].removeprefix("# ")))
    return table("test", "points", "what it checks", rows=rows)


def properties() -> str:
    """Return a table of the properties."""
    rows = (
        (
            prop.name,
            in_a_row(prop.rule),
            "in time" if issubclass(prop, LivenessProperty) else "always",
        )
        for prop in PROPERTIES
    )
    return table("property", "rule", "kind", rows=rows)


def list_measures() -> str:
    """Return a table of the measures, with the columns of each."""

    def row(name: str) -> tuple[str, str]:
        text = fields(getdoc(getattr(measures, name)) or "")
        columns = re.findall(r"`(\w+)`(?=(?:, `\w+`)*: )", text)
        return f"`{name}`", names(columns)

    return table("measure", "columns", rows=map(row, MEASURES))


def official() -> str:
    """Return a table of the official checks."""
    named = ((*name.partition("."), rule) for name, rule in RULES.items())
    return _checks((test, part, rule.points, rule.text) for test, _, part, rule in named)


def strict_rules() -> str:
    """Return a table of the strict checks by title; a lost point comes with the whole rule."""
    return _checks(
        (MEMBERSHIP_TESTS.get(test, test), rule.part, rule.points, rule.title)
        for test, rules in strict.RULES.items()
        for rule in rules
    )


def _checks(checks: Iterable[tuple[str, str, int, str]]) -> str:
    """Return a table of checks; those that differ only in test and points share a row."""
    rows: dict[tuple[str, str], tuple[str, dict[int, str]]] = {}
    for test, part, points, text in checks:
        text = text.format(test="operation", Test="Operation")
        text = text[0].upper() + text[1:]
        _, tests = rows.setdefault((part, text.replace("update", "read")), (text, {}))
        tests[points] = f"{tests[points]}, {test}" if points in tests else test
    cells = (
        (f"`{part}`", "; ".join(f"{which}: {points}" for points, which in tests.items()), text)
        for (part, _), (text, tests) in rows.items()
    )
    return table("check", "points in each test", "rule", rows=cells)


def workloads() -> str:
    """Return the shipped workloads, with their lines."""

    def rows() -> Iterator[Sequence[str]]:
        for name, cls in WORKLOADS.items():
            declared = DeclaredWorkload(cls, ())
            first = f"`{name}`"
            for kind, operation in declared.operations.items():
                yield first, f"`{declared.usage(kind)}`", operation.meaning
                first = ""

    rules = (
        (f"`{name}`", f"`{cls.__name__}`", cls.__doc__ or "") for name, cls in WORKLOADS.items()
    )
    return "\n\n".join(
        [
            table("workload", "line", "meaning", rows=rows()),
            table("workload", "class", "rule", rows=rules),
        ]
    )


PARTS: Mapping[str, Callable[..., str]] = {
    "answers": answers,
    "commands": commands,
    "conditions": conditions,
    "errors": errors,
    "faults": faults,
    "limits": limits,
    "main-requests": main_requests,
    "measures": list_measures,
    "official": official,
    "operations": operations,
    "properties": properties,
    "sockets": sockets,
    "strict": strict_rules,
    "suite": suite,
    "types": types,
    "workloads": workloads,
}

if __name__ == "__main__":
    with_outputs = runpy.run_path(str(Path(__file__).with_name("examples.py")))["with_outputs"]
    for page in map(Path, sys.argv[1:] or PAGES):
        old = page.read_text(encoding="utf-8")
        if (new := with_outputs(renewed(old))) != old:
            page.write_text(new, encoding="utf-8")
            print(f"renewed {page.name}", flush=True)
