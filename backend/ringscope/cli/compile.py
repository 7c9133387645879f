"""`ringscope compile`: compile the simulation's inner loops now, so that runs start quickly."""

import click

from ringscope.cli.group import main


@main.command("compile")
def compile_() -> None:
    """Compile now, so that no later command waits for it.

    `make setup` does this, and so does pip if there is a C++ compiler.  With one, commands also
    start sooner.
    """
    from ringscope.kernel import ahead, uncompiled_notice
    from ringscope.precompile import usual_calls

    if notice := uncompiled_notice():
        click.echo(notice, err=True)
    elif missing := ahead.not_built(calls := usual_calls()):
        try:
            ahead.build_extension(calls)
        except ahead.CannotBuildError as reason:
            click.echo(f"Commands will take about a second longer to start: {reason}.", err=True)
            ahead.fill_cache(missing)
