import re
from functools import cache
from pathlib import Path

import pytest

from ringscope.server.web import typescript as generator

WIRE_TS = Path(__file__).parents[3] / "frontend" / "src" / "wire.ts"
typescript = cache(generator.typescript)


@pytest.mark.slow
def test_committed_wire_ts_is_up_to_date() -> None:
    assert WIRE_TS.read_text(encoding="utf-8") == typescript(), "run: make types"


@pytest.mark.slow
def test_an_optional_argument_is_an_optional_field() -> None:
    assert "  readonly value?: number | null;" in typescript()


@pytest.mark.slow
def test_a_field_with_a_default_is_required_if_the_server_always_sends_it() -> None:
    assert "  readonly faults: readonly FaultView[];" in typescript()


@pytest.mark.slow
def test_events_are_tagged_with_their_type() -> None:
    assert '  readonly event: "PeerFailed";' in typescript()


@pytest.mark.slow
def test_typescript_type_names_are_unique() -> None:
    names = re.findall(r"^export (?:interface|type) (\w+)", typescript(), re.MULTILINE)
    assert len(names) == len(set(names))
