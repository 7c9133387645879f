"""The manual describes all export formats and their columns."""

from pathlib import Path

import click
import pytest

from ringscope.analysis.exports.formats import FORMATS
from ringscope.analysis.exports.shiviz import EXPRESSION
from ringscope.analysis.exports.tables import MESSAGES, OPERATIONS, SERIES
from ringscope.cli import main
from ringscope.cli.why_export import EXPORT_FORMATS

MANUAL = (Path(__file__).parents[3] / "docs/reference/exports.md").read_text(encoding="utf-8")


@pytest.mark.parametrize("column", [*MESSAGES.columns, *OPERATIONS.columns, *SERIES.columns])
def test_the_manual_names_every_column(column: str) -> None:
    assert f"`{column}`" in MANUAL


def test_the_manual_and_the_command_name_every_format() -> None:
    assert set(EXPORT_FORMATS) == {*FORMATS, "conf", "test", "html"}
    for name in EXPORT_FORMATS:
        assert f"| `{name}` | " in MANUAL
    assert EXPRESSION in MANUAL
    assert isinstance(main.get_command(click.Context(main), "export"), click.Command)
