"""`ringscope compile`: compile the simulation's inner loops now, so that runs start quickly."""

__lazy_modules__ = ["ringscope.precompile", "ringscope.support.kernel"]

import click

from ringscope.cli.group import main
from ringscope.precompile import usual_calls
from ringscope.support.kernel import ahead, uncompiled_notice


@main.command("compile")
def compile_() -> None:
    """Compile the simulation now, so that later commands do not have to.

    Installing with pip does this for you, if you have a C++ compiler. So does `make setup` in a
    checkout. With a C++ compiler, commands also start faster.
    """
    if notice := uncompiled_notice():
        click.echo(notice, err=True)
    else:
        ahead.compile_missing(usual_calls(), lambda warning: click.echo(warning, err=True))
