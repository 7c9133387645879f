"""`ringscope new`: write a skeleton or an example of a node for the user to edit."""

__lazy_modules__ = ["ringscope.peers.programs.guess"]

import os
import shutil
from pathlib import Path

import click

from ringscope.cli.group import BadInput, main
from ringscope.peers.programs.guess import guess_class
from ringscope.support.system import missing_posix
from ringscope.support.system.shell import command_line
from ringscope.support.testcases import (
    NODES_DIR,
    SUITE_DIR,
    TESTCASES_DIR,
    is_node_name,
    shipped_nodes,
)


@main.command()
@click.argument("name")
@click.argument("file", required=False, type=click.Path(path_type=Path))
@click.option("--example", is_flag=True, help="Copy a finished example instead of a skeleton.")
def new(name: str, file: Path | None, example: bool) -> None:
    """Create starter code (a skeleton) for your own node.

    NAME is detector, store or raft. The code is written to FILE (default: NAME.py).

    Use `new program FOLDER` if you have an ordinary Python program in FOLDER. This writes a short
    file that lets each peer run your program. Ringscope guesses the settings in that file as well
    as it can.

    Use `new suite FOLDER` to copy the tests that come with Ringscope, as a start for your own.
    """
    if name == SUITE_DIR.name:
        _copy_suite(file or Path("tests"))
        return
    if name == "program":
        if limit := missing_posix("a program with sockets"):
            click.secho(f"Warning: {limit}.", fg="yellow", err=True)
        if example:
            _copy_program(file or Path("heartbeat"))
        else:
            _describe_program(file)
        return
    skeletons = {path.stem: path for path in sorted(NODES_DIR.glob("skeletons/*.py"))}
    name = name.removesuffix(".py")
    source = (shipped_nodes() if example else skeletons).get(name)
    if source is None:
        raise BadInput(
            f"there is no {'example' if example else 'skeleton'} {name}; the skeletons are: "
            f"{', '.join(skeletons)}, program; the examples (with --example) are: "
            f"{', '.join(shipped_nodes())}"
        )
    file = file or Path(source.name)
    if not is_node_name(file.name):
        raise BadInput(f"a node's file name must end with .py; use {file.stem}.py")
    _write(file, source.read_bytes(), f"choose another file name, as in: ringscope new {name} FILE")


def _write(file: Path, content: bytes, suggested_fix: str) -> None:
    try:
        with file.open("xb") as written:
            written.write(content)
    except FileExistsError:
        raise BadInput(f"{file} already exists; {suggested_fix}") from None
    click.echo(
        f"Wrote {file}. This command runs the file each time you save it: ringscope serve "
        f"{command_line([file])}"
    )


def _copy_suite(folder: Path) -> None:
    if folder.exists():
        raise BadInput(
            f"{folder} already exists; choose another folder, as in: ringscope new suite FOLDER"
        )
    shutil.copytree(SUITE_DIR, folder, copy_function=shutil.copyfile)
    path = command_line([f"{folder}{os.sep}"])
    click.echo(f"Wrote {folder}{os.sep}. Next: ringscope grade {path} --node YOUR_STORE")


def _copy_program(folder: Path) -> None:
    if folder.exists():
        raise BadInput(
            f"{folder} already exists; choose another folder, as in: ringscope new program FOLDER "
            "--example"
        )
    example = TESTCASES_DIR / "programs" / "heartbeat"
    # The user edits these files, so they must not keep the permissions of a read-only installation.
    caches = shutil.ignore_patterns("__pycache__")
    shutil.copytree(example, folder, ignore=caches, copy_function=shutil.copyfile)
    click.echo(f"Wrote {folder}{os.sep}. Next: ringscope new program {command_line([folder])}")


def _describe_program(folder: Path | None) -> None:
    if folder is None or not folder.is_dir():
        raise BadInput("pass the folder of your program, as in: ringscope new program mp2")
    resolved = folder.resolve()
    # Inside the folder, a file with the folder's name may belong to the program, so we add
    # "-peers".
    suffix = "-peers" if Path.cwd().is_relative_to(resolved) else ""
    file = Path(f"{resolved.name}{suffix}.py")
    text, guesses = guess_class(resolved, Path(os.path.relpath(resolved)).as_posix())
    _write(file, text.encode(), "edit it, or remove it first")
    click.echo("Ringscope guessed these settings. Please check them:")
    for guess in guesses:
        click.echo(f"  {guess.name} = {guess.value}  # {guess.reason}")
