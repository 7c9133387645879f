"""Remember the official runs of a C++ solution that has passed, on the terms of `remembered`."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

import msgspec

from ringscope.grading.submissions.logs.official_grade import load_course_scenario
from ringscope.grading.submissions.programs.program import ProgramRun
from ringscope.grading.submissions.programs.result_cache import hash_files
from ringscope.grading.submissions.programs.submission import Files
from ringscope.peers.cpp import cache
from ringscope.peers.cpp.compiler import find_compiler
from ringscope.simulation.scenario import Scenario


class OfficialPass(NamedTuple):
    """The official runs by scenario and seed, with `Evidence.unlike_live` and the notes on them."""

    runs: dict[str, dict[int, ProgramRun]]
    unlike_live: list[str]
    notes: list[str]


#: The decoder is created at import, because msgspec crashes if two threads decode a class for the
#: first time simultaneously.
_decode_pass = msgspec.json.Decoder(OfficialPass).decode


class PassMemory:
    """The cache entry for the official runs of the `files` of `folder`, as they are now.

    `scenarios` are the live scenarios, by the name of their test. Raises `IntakeError` or `OSError`
    if the files cannot be read.
    """

    def __init__(
        self, files: Files, folder: Path, scenarios: Mapping[str, Scenario], seeds: Sequence[int]
    ) -> None:
        self._files = files
        self._digest = hash_files(files)
        # A live scenario names the version of the code that was loaded.
        tests = [(load_course_scenario(name).text, live.text) for name, live in scenarios.items()]
        place = folder.absolute()
        self._key = "official runs", self._digest, place, tests, list(seeds), find_compiler()

    def recall(self) -> OfficialPass | None:
        """Return the remembered pass, or None if there is none."""
        text = cache.recall(self._key)
        return _decode_pass(text) if text else None

    def remember(self, passed: OfficialPass) -> None:
        """Store the pass, unless a file has changed during the runs."""
        if hash_files(self._files) == self._digest:
            cache.remember(msgspec.json.encode(passed).decode(), self._key)
