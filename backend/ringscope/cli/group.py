"""The `ringscope` command group, which loads commands lazily and handles their errors.

Errors are reported as a short message and an exit code. Set RINGSCOPE_TRACEBACK=1 to see the
traceback of an unexpected error.
"""

import errno
import os
import sys
from collections.abc import Callable, Sequence
from contextlib import redirect_stdout
from io import TextIOWrapper
from pathlib import Path
from types import FrameType
from typing import TYPE_CHECKING, Any, NoReturn, TextIO

import click

from ringscope import __version__
from ringscope.cli.option_types import ReadingCommand, ignore_empty
from ringscope.peers.python.inspection.own_code import is_of_file
from ringscope.support.parallel.start import MAX_JOBS, import_and_freeze
from ringscope.support.system.files import describe_os_error, is_closed_pipe

if TYPE_CHECKING:
    from rich.console import Console

#: The module and the short help of each command. A module is imported only when one of its commands
#: is called, which keeps `--help` fast.
COMMANDS = {
    "autograder": ("grade_program", "Create an autograder package for a platform like Gradescope."),
    "bench": ("bench", "Measure how fast Ringscope is."),
    "compile": ("compile", "Compile the simulation now, to save time later."),
    "debug": ("debug", "Debug your C++ in gdb or lldb, at any moment of a run."),
    "export": ("why_export", "Export a run in the format of another tool."),
    "grade": ("grade", "Grade scenarios by their EXPECT lines or the course's rules."),
    "grade-log": ("grade_log", "Grade log files from any program."),
    "grade-program": ("grade_program", "Build and run submissions, and write a grade book."),
    "hunt": ("hunt", "Find a run that violates a guarantee, and simplify that run."),
    "lesson": ("grade", "Check lesson files by running them."),
    "manual": ("manual", "Show a page of the manual, or list the pages."),
    "new": ("new", "Create starter code for your own node."),
    "run": ("run", "Run scenarios and write their logs."),
    "serve": ("serve", "Start the server for the dashboard and its REST API."),
    "sweep": ("sweep", "Measure many runs with different parameters and seeds."),
    "verify": ("run", "Check that two runs of a scenario are identical."),
    "why": ("why_export", "Explain why something happened in a run."),
}
#: The commands that `ringscope --help` describes, grouped by task. Other commands are only named.
#: Each command maps to its most common options, which its own help lists first.
EVERYDAY: dict[str, dict[str, tuple[str, ...]]] = {
    "Watch and explain a run": {
        "serve": ("--demo", "--port", "--membership"),
        "run": ("--node", "--seed", "--properties", "--out"),
        "why": ("--failed", "--operation", "--check", "--violated", "--node", "--seed"),
    },
    "Grade": {
        "grade": ("--node", "--membership", "--seed", "--seeds"),
        "grade-program": ("--book", "--skeleton", "--roster", "--kind"),
    },
    "Write and test your own peers": {
        "new": (),
        "hunt": ("--node", "--seconds", "--faults", "--allow"),
        "debug": ("--node", "--tick", "--peer", "--message"),
    },
    "Get help": {"manual": ()},
}
#: The manual page, relative to `docs`, that each command's help refers to.
MANUAL_PAGES = {
    "autograder": "how-to/autograder.md",
    "bench": "performance.md",
    "debug": "how-to/debug-cpp.md",
    "export": "how-to/share.md",
    "grade": "explanation/grades.md",
    "grade-log": "how-to/lost-points.md",
    "grade-program": "how-to/grade-a-class.md",
    "hunt": "reference/search.md",
    "lesson": "how-to/teach.md",
    "new": "reference/nodes.md",
    "run": "reference/scenarios.md",
    "serve": "how-to/server.md",
    "sweep": "tutorials/measure.md",
    "verify": "reference/nodes.md",
    "why": "explanation/why-and-search.md",
}
PASSED = 0
FAILED = 1
MAX_SEED = 2**63 - 1
_GIVEN = click.core.ParameterSource.COMMANDLINE

membership_option = click.option(
    "--membership",
    callback=ignore_empty,
    metavar="NAME",
    help="Use this built-in membership protocol, such as gossip, instead of your MP1.",
)
jobs_option = click.option(
    "--jobs",
    type=click.IntRange(1, MAX_JOBS),
    show_default="one per core",
    help="Run this many processes in parallel.",
)
roster_option = click.option(
    "--roster",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help=(
        "Read the list of students from this CSV file, such as a grade export from your learning "
        "platform. Missing and unknown students are then reported."
    ),
)


def console_on(stream: TextIO, **options: Any) -> "Console":
    """Return a Rich console for `stream`. Its output to files and pipes is the same on every OS."""
    from rich.console import Console

    legacy_windows = None if stream.isatty() else False
    # Emoji codes are off, so that a user's key such as :smile: is printed as it is.
    return Console(file=stream, legacy_windows=legacy_windows, emoji=False, **options)


def exit_with_result(context: click.Context, outcome: str) -> NoReturn:
    """Exit with the code for a verdict's outcome.

    Not decided has the exit code of a failure, which surprises new users. So a note explains it.
    """
    if outcome == "undecided":
        click.echo("To learn what Not decided means: ringscope manual fault-tolerance", err=True)
    context.exit(PASSED if outcome == "passed" else FAILED)


def refuse_options(reason: str, *names: str) -> None:
    """Raise `BadInput` if one of the options in `names` is on the command line.

    `names` are Click parameter names, and `reason` starts the error message. Use this for an
    unsupported option that would change the result. For a harmless option, print a warning instead,
    so that existing scripts keep working.
    """
    context = click.get_current_context()
    for param in context.command.params:
        if param.name in names and context.get_parameter_source(param.name) is _GIVEN:
            raise BadInput(f"{reason}; leave out {param.opts[0]}")


def warn_of_ignored_options(reason: str, *names: str) -> None:
    """Print a warning with `reason` for each option in `names` that is on the command line."""
    context = click.get_current_context()
    for param in context.command.params:
        if param.name in names and context.get_parameter_source(param.name) is _GIVEN:
            click.secho(f"Warning: {param.opts[0]} is ignored: {reason}.", fg="yellow", err=True)


def edition_option(default: str) -> Callable[[Callable[..., None]], Callable[..., None]]:
    """Return a decorator that adds `--edition`, the version of the course's grading scripts."""
    from ringscope.checking.course.editions import EDITIONS

    editions = click.Choice(list(EDITIONS))
    words = "Grade by this edition of the course's grading scripts."
    return click.option("--edition", type=editions, default=default, help=words)


class BadInput(click.ClickException):
    """An error that is shown as a short message with exit code 2, usually for bad input."""

    exit_code = 2


class Interrupted(click.ClickException):
    """The user pressed Ctrl-C."""

    exit_code = 130


class Command(ReadingCommand):
    """A command whose help lists its most common options first."""

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the help for the command's most common options first, and then "More options"."""
        options = (param for param in self.get_params(ctx) if isinstance(param, click.Option))
        rows = {option.opts[0]: row for option in options if (row := option.get_help_record(ctx))}
        everyday = (
            flag for commands in EVERYDAY.values() for flag in commands.get(str(self.name), ())
        )
        first = [rows.pop(flag) for flag in everyday]
        others = list(rows.values())
        sections = {"Options": first, "More options": others} if first else {"Options": others}
        for title, section in sections.items():
            with formatter.section(title):
                formatter.write_dl(section)


class LazyGroup(click.Group):
    """A command group that imports each command on demand and turns errors into short messages."""

    command_class = Command

    def list_commands(self, ctx: click.Context) -> list[str]:
        """Return the names of all commands, without importing them."""
        return list(COMMANDS)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Import the command's module, which registers the command, and return the command.

        Returns None if there is no command with that name.
        """
        if cmd_name in COMMANDS:
            import_and_freeze(f"ringscope.cli.{COMMANDS[cmd_name][0]}")
        command = super().get_command(ctx, cmd_name)
        if command:
            page = MANUAL_PAGES.get(cmd_name, "reference/cli.md").removesuffix(".md")
            command.epilog = f"For more, run: ringscope manual {page}"
        return command

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the list of commands for `--help`, without importing them."""
        width = max(len(name) for section in EVERYDAY.values() for name in section)
        for purpose, section in EVERYDAY.items():
            with formatter.section(purpose):
                formatter.write_dl([(name.ljust(width), COMMANDS[name][1]) for name in section])
        described = {name for section in EVERYDAY.values() for name in section}
        others = [name for name in COMMANDS if name not in described]
        with formatter.section("More commands (see COMMAND --help)"):
            formatter.write_text(", ".join(others))

    def invoke(self, ctx: click.Context) -> Any:
        """Run the chosen command, and convert its exceptions to a message and an exit code."""
        sys.stdout = _configure_stream(sys.stdout)
        sys.stderr = _configure_stream(sys.stderr)
        try:
            with redirect_stdout(ResultStream(sys.stdout)):
                try:
                    return super().invoke(ctx)
                finally:
                    sys.stdout.flush()  # Flush here, so that a full disk is handled below.
        except click.ClickException, click.exceptions.Exit, click.Abort:
            raise
        except KeyboardInterrupt:
            raise Interrupted(
                "stopped by Ctrl-C; the output written so far is incomplete"
            ) from None
        except OSError as error:
            if is_closed_pipe(error):
                _discard_results()
                ctx.exit(FAILED)
            try:
                sys.stdout.flush()
            except OSError:
                _discard_results()
            raise BadInput(_describe(error)) from None
        except MemoryError:
            raise BadInput(
                "the group is too large for this machine's memory; lower MAX_NNB"
            ) from None
        except Exception as error:
            from concurrent.futures import BrokenExecutor

            from ringscope.simulation.scenario import ScenarioError
            from ringscope.simulation.scenario.template import UnfilledError
            from ringscope.support.parallel.map import ReleaseError

            if isinstance(error, UnfilledError):
                command = self.commands[str(ctx.invoked_subcommand)]
                error.add_advice(_advise_on_names(command, error.names))
            if isinstance(error, ScenarioError | ReleaseError | BrokenExecutor):
                raise BadInput(str(error)) from None
            if os.environ.get("RINGSCOPE_TRACEBACK"):
                raise
            raise BadInput(
                f"this is a bug in Ringscope ({type(error).__name__}: {error}); set the "
                "environment variable RINGSCOPE_TRACEBACK=1 to see where it happened"
            ) from None


def _advise_on_names(command: click.Command, names: Sequence[str]) -> str:
    """Return how a user of `command` can give numbers to the `names` of a scenario."""
    flags = {flag for parameter in command.params for flag in parameter.opts}
    options = " ".join(f"--set {name}=NUMBER" for name in names)
    if "--vary" in flags:
        return f"Add {options}, or try several numbers, as in --vary {names[0]}=1,2,3."
    if "--set" in flags:
        return f"Add {options}. To try several numbers, use ringscope sweep with --vary."
    return f"Make a copy with numbers: ringscope export FILE {options} --format conf"


def _configure_stream(stream: TextIO | None) -> TextIO:
    """Configure stdout or stderr for any Unicode text, and return the stream.

    A terminal replaces characters that it cannot show. Files and pipes get UTF-8 and LF on every
    OS.
    """
    if stream is None:  # The parent process has closed the stream.
        return open(os.devnull, "w", encoding="utf-8", errors="replace")
    if isinstance(stream, TextIOWrapper):
        if stream.isatty():
            stream.reconfigure(errors="replace")
        else:  # Windows defaults to a code page and CR LF, but JSON must be UTF-8.
            stream.reconfigure(encoding="utf-8", errors=stream.errors, newline="\n")
    return stream


def _describe(error: OSError) -> str:
    reason = f"{error.filename}: " if error.filename else ""
    reason += describe_os_error(error)
    if error.errno in (errno.ENOSPC, errno.EDQUOT):
        return f"{reason}; free some disk space, and try again"
    return reason


def _discard_results() -> None:
    """Redirect stdout to the null device, so that Python's final flush does not fail again."""
    os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


@click.group(cls=LazyGroup, context_settings={"help_option_names": ["-h", "--help"]})
@click.version_option(__version__, prog_name="ringscope")
def main() -> None:
    """A fault-tolerant key-value store that you can watch, break, rewind and grade.

    Many commands take an argument CONF. It can be a .conf file, a node's .py file, or a folder or
    zip file with C++ code. It can also be the name of a built-in scenario or example, such as read
    or raft.

    To begin, run `ringscope serve --demo`, and open the address that it prints. The same server has
    the manual at /manual, and the REST API at /openapi/swagger.
    """


class ResultStream:
    """A replacement for stdout that sends the output of a user's node to stderr instead.

    A node's code runs at many points, such as loading, checking, running and rerunning for an
    explanation. To cover them all, every write looks for the node's code on the call stack.
    """

    def __init__(self, results: TextIO) -> None:
        self._results = results

    def write(self, text: str) -> int:
        """Write `text` to stderr if the call comes from a node's code, and to stdout otherwise."""
        return self._stream().write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream(), name)

    def _stream(self) -> TextIO:
        frame: FrameType | None = sys._getframe()
        while frame is not None:
            if is_of_file(str(frame.f_globals.get("__name__"))):
                return sys.stderr
            frame = frame.f_back
        return self._results
