"""`ringscope why` and `ringscope export`: explain and export a run."""

import gc
from collections.abc import Iterable, Iterator
from itertools import chain
from pathlib import Path
from typing import TYPE_CHECKING

import click
import msgspec

from ringscope.cli.group import BadInput, _warn_of_ignored_options, main, refuse_options
from ringscope.cli.scenarios import announce, load, takes_runs
from ringscope.events import OperationEnded

if TYPE_CHECKING:
    from ringscope.simulation.inputs import RunInputs
    from ringscope.simulation.run_name import RunName
    from ringscope.why.queries import Query


def _load_run(name: "RunName") -> "RunInputs":
    """Load the scenario, print any warnings about memory or speed, and return the run's inputs."""
    announce(load([name]))
    return name.inputs


@main.command()
@takes_runs()
@click.option(
    "--suspect",
    metavar="PEER",
    type=click.IntRange(1),
    help="Explain why this peer was suspected by --by.",
)
@click.option(
    "--removed",
    metavar="PEER",
    type=click.IntRange(1),
    help="Explain why this peer was removed by --by.",
)
@click.option(
    "--listed",
    metavar="PEER",
    type=click.IntRange(1),
    help="Explain why this peer is listed by --by at the end, or why not.",
)
@click.option(
    "--by",
    metavar="PEER",
    type=click.IntRange(1),
    help="Peer that suspected, removed or lists the other one.",
)
@click.option(
    "--before",
    metavar="TICK",
    type=click.IntRange(0),
    help="With --by or --key: look only at the ticks before this one.",
)
@click.option(
    "--operation",
    metavar="NUMBER",
    type=click.IntRange(1),
    help="Explain the outcome of this operation.",
)
@click.option("--message", metavar="ID", help="Explain this message, such as 100m5.")
@click.option(
    "--violated",
    metavar="NAME",
    help="Explain the first violation of this property, such as invariant.",
)
@click.option("--key", metavar="KEY", help="Explain where this key is, and why it is not repaired.")
@click.option("--check", metavar="ID", help="Explain this check of the course, such as read.2.")
@click.option(
    "--incident",
    metavar="TICK",
    type=click.IntRange(0),
    help="Explain the crashes, starts and faults of this tick, and what came of them.",
)
@click.option("--failed", is_flag=True, help="Explain every operation without success.")
@click.option("--full", is_flag=True, help="Print the proof, every step, and its messages.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object per explanation.")
def why(
    name: "RunName",
    suspect: int | None,
    removed: int | None,
    listed: int | None,
    by: int | None,
    before: int | None,
    operation: int | None,
    message: str | None,
    violated: str | None,
    key: str | None,
    check: str | None,
    incident: int | None,
    failed: bool,
    full: bool,
    as_json: bool,
) -> None:
    """Run a scenario and explain why something happened, step by step.

    Steps are marked with * (root cause: without it, this does not happen), x (it should have
    happened), ? (your code did something unusual) and > (the event in question).  With --full, in
    brackets are messages that --message explains.

    \b
    ringscope why read --failed
    ringscope why singlefailure --suspect 10 --by 7
    ringscope why partition --violated accuracy
    ringscope why read --node my-mp2/ --check read.2
    """
    from ringscope.simulation.rerun import QueryError
    from ringscope.why.explanation import Explanation
    from ringscope.why.operation import WhyOperation, explain_each
    from ringscope.why.programs import with_output

    queries: list[Query] = []
    if (suspect or removed or listed) and not by:
        raise click.UsageError("say by whom, for example --by 7")
    # Import only the modules that are needed, because importing all takes as long as a short run.
    if (suspect or removed) and by:
        from ringscope.why.detection import WhyDetection

        queries += [WhyDetection("suspect", by, suspect, before)] if suspect else []
        queries += [WhyDetection("remove", by, removed, before)] if removed else []
    if listed and by:
        from ringscope.why.listing import WhyListed

        queries.append(WhyListed(by, listed, before))
    if key is not None:
        from ringscope.why.key_copies import WhyKey

        queries.append(WhyKey(key, before))
    if incident is not None:
        from ringscope.why.incident import WhyIncident

        queries.append(WhyIncident(incident))
    if operation is not None:
        queries.append(WhyOperation(operation))
    if message is not None:
        from ringscope.why.message import WhyMessage

        queries.append(WhyMessage(message))
    if violated is not None:
        from ringscope.why.violation import WhyProperty

        queries.append(WhyProperty(violated.lower()))
    if not (queries or failed or check):
        raise click.UsageError(
            "ask something: --suspect, --removed or --listed PEER --by PEER, --operation NUMBER, "
            "--message ID, --violated NAME, --key KEY, --check ID, --incident TICK or --failed"
        )
    if not (suspect or removed or listed):
        reason = "only --suspect, --removed and --listed ask about a peer's list"
        _warn_of_ignored_options(reason, "by")
    inputs = _load_run(name)
    rerun = inputs.rerun()
    unsuccessful = [
        event.transaction
        for span in (rerun.spans() if failed else ())
        for event in span.events
        if isinstance(event, OperationEnded) and event.outcome != "success"
    ]
    ignores_before = not (suspect or removed or listed) and key is None
    if not (queries or check or unsuccessful):
        click.echo("Every operation that ended succeeded.", err=as_json)

    def explain_lost(check: str) -> Explanation:
        # This import is slow, and only `--check` needs it.
        from ringscope.grader import causes_of_check
        from ringscope.why.check import explain_check

        return explain_check(inputs, check, inputs.ticks, advise=causes_of_check)

    answers: Iterable[object] = chain(
        map(explain_lost, [check] if check else []),
        (query.answer(rerun) for query in queries),
        explain_each(rerun, unsuccessful),
    )
    try:
        if before is not None and before < inputs.ticks and ignores_before:
            answers = list(answers)
            _check_ignored_before(answers, before)
        for number, answer in enumerate(answers):
            assert isinstance(answer, Explanation)
            answer = with_output(answer, rerun)
            if as_json:
                click.echo(msgspec.json.encode(answer))
            else:
                click.echo(("\n" if number else "") + (answer.in_full() if full else str(answer)))
    except QueryError as error:
        raise BadInput(str(error)) from None


def _check_ignored_before(answers: Iterable[object], before: int) -> None:
    """Handle the option `--before TICK` of `ringscope why` for questions that do not support it.

    If all explanations in `answers` end before that tick, the option is harmless, and only a
    warning is printed. Otherwise this raises `BadInput`.
    """
    from ringscope.why.explanation import Explanation

    reason = "only questions with --by or --key can end early"
    for answer in answers:
        assert isinstance(answer, Explanation)
        last_tick = max([answer.tick or 0, *(step.tick for step in answer.steps)])
        if last_tick >= before:
            refuse_options(f"{reason}, and this answer needs tick {last_tick}", "before")
    _warn_of_ignored_options(reason, "before")


#: The names of the export formats. They are repeated here so that `--help` need not import the
#: simulation. A test checks that the list is complete.
EXPORT_FORMATS = (
    "jsonl", "messages-csv", "operations-csv", "series-csv", "shiviz", "trace", "conf", "html",
)  # fmt: skip


@main.command()
@takes_runs()
@click.option(
    "--format", "form", type=click.Choice(EXPORT_FORMATS), required=True, help="Output format."
)
@click.option(
    "--from", "first", metavar="TICK", type=click.IntRange(0), default=0, help="First tick."
)
@click.option("--to", metavar="TICK", type=click.IntRange(0), help="Tick after the last one.")
@click.option(
    "--out",
    metavar="FILE",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Output file; default: standard output.",
)
def export(name: "RunName", form: str, first: int, to: int | None, out: Path | None) -> None:
    """Run a scenario and write it in the form of another tool.

    jsonl has every event, one per line; messages-csv, operations-csv and series-csv are tables;
    shiviz is a log with vector clocks, trace a file for ui.perfetto.dev, conf the scenario with its
    seed, and html the run as one page.  The last two always contain the whole run.
    """
    from ringscope.exports.traces import ExportTooLargeError
    from ringscope.output import check_output

    inputs = _load_run(name)
    if form in ("conf", "html"):
        reason = f"--format {form} always contains the whole run"
        if first > 0:
            refuse_options(reason, "first")
        if to is not None and to < inputs.ticks:
            refuse_options(reason, "to")
    pieces = _pieces(inputs, form, first, to)
    try:
        head = next(pieces, b"")  # Raise errors before an existing file is overwritten.
        if out is not None:
            check_output(out, form.rpartition("-")[2], head.decode() if form == "conf" else "")
        with click.open_file(out or "-", "wb") as file:
            file.write(head)
            file.writelines(pieces)
            file.flush()
    except ExportTooLargeError as error:
        raise BadInput(str(error)) from None


def _pieces(inputs: "RunInputs", form: str, first: int, to: int | None) -> Iterator[bytes]:
    if form == "conf":
        yield inputs.conf.encode()
        return
    if form == "html":
        from ringscope.runs.saved import SaveError, whole_page
        from ringscope.simulation.play import deferred_gc

        try:
            with deferred_gc():
                page = whole_page(inputs)
                # The process ends soon, which frees the memory faster than the garbage collector
                # would.
                gc.freeze()
            yield page.encode()
        except SaveError as error:
            raise BadInput(str(error)) from None
        return
    from ringscope.exports.formats import FORMATS

    until = inputs.ticks
    last = until if to is None else min(to, until)
    if first > last:
        raise BadInput(
            f"{inputs.name} has {until} ticks, and none from {first} to {to or last}; "
            "choose --from and --to accordingly"
        )
    yield from FORMATS[form].write(inputs.rerun(checkpoints=False), range(first, last))
