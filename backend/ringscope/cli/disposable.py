"""The option `--disposable-machine` of the commands that run the programs of a class."""

import click

from ringscope.support.system.disposable import DISPOSABLE_VARIABLE, declare_machine_disposable


def _declare(context: click.Context, option: click.Parameter, is_given: bool) -> None:
    if is_given:
        declare_machine_disposable()


disposable_option = click.option(
    "--disposable-machine",
    is_flag=True,
    expose_value=False,
    callback=_declare,
    help=(
        "Run the programs of a class even if bubblewrap does not work. They can then use the "
        f"network, and read and change your files. {DISPOSABLE_VARIABLE}=1 does the same."
    ),
)
