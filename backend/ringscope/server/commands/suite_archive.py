"""Read the tests of a suite from an uploaded archive of its folder."""

import re
from contextlib import suppress
from io import BytesIO
from pathlib import PurePosixPath
from typing import BinaryIO, NamedTuple

from ringscope.server.limits import ServerLimits
from ringscope.support.intake.decoding import decode_leniently
from ringscope.support.intake.files import IntakeError
from ringscope.support.testcases import is_settings_name, is_test_name, rank_test

#: The maximum number of files and folders in an archive, including those that are not tests.
_MAX_MEMBERS = 2_000
#: How many times larger than an upload an archive may become. It may hold more than the tests.
_MAX_GROWTH = 10
_CODE_ENDINGS = (".py", ".cpp", ".c")


class _UploadedFile(NamedTuple):
    content: bytes

    @property
    def size(self) -> int:
        return len(self.content)

    def open(self) -> BinaryIO:
        return BytesIO(self.content)


class SuiteArchive(NamedTuple):
    """The content of an archive of tests.

    Attributes:
        tests: The content of each `.conf`, by its path, in the order of the paths.
        settings: The content of each `tests.toml`, by its path.
        others: The paths of all other files.
    """

    tests: dict[str, bytes]
    settings: dict[str, bytes]
    others: list[str]

    @classmethod
    def read(cls, content: bytes, limits: ServerLimits) -> "SuiteArchive":
        """Unpack an archive. Raises `IntakeError` if it is damaged or too large, or has no test."""
        from ringscope.support.intake.archives import Allowance, ZipLimits, list_members

        allowed = ZipLimits(members=_MAX_MEMBERS, unpacked=_MAX_GROWTH * limits.upload)
        members, _ = list_members(_UploadedFile(content), Allowance(allowed, len(content)))
        tests = {}
        settings = {}
        others = []
        for member in sorted(members, key=lambda member: rank_test(member.path)):
            if member.is_folder:
                continue
            name = PurePosixPath(member.path).name
            if is_settings_name(name):
                with member.open() as stream:
                    settings[member.path] = stream.read(limits.upload)
            elif is_test_name(name):
                with member.open() as stream:
                    tests[member.path] = stream.read()
            else:
                others.append(member.path)
        if not tests:
            raise IntakeError("it contains no .conf file; pack the folder that has your tests")
        if (size := sum(map(len, tests.values()))) > limits.upload:
            raise IntakeError(f"its tests have {size:,} bytes, but the limit is {limits.upload:,}")
        return cls(tests, settings, others)

    def find_code(self) -> str | None:
        """Return the path of a file with source code, or None if the archive has none."""
        for path in self.others:
            if _ending_of(path) in _CODE_ENDINGS:
                return path
        return None


def mentions_expectation(text: str) -> bool:
    """Return whether a scenario has the word EXPECT outside comments, even in an invalid line."""
    return re.search(r"(?im)^[^#\n]*?\bEXPECT\b", text) is not None


def is_archive_of_tests(content: bytes, limits: ServerLimits) -> bool:
    """Return whether an archive has a scenario with an expectation, and no work of a student."""
    with suppress(IntakeError):
        archive = SuiteArchive.read(content, limits)
        if archive.find_code() or ".log" in map(_ending_of, archive.others):
            return False
        return any(mentions_expectation(decode_leniently(test)) for test in archive.tests.values())
    return False


def _ending_of(path: str) -> str:
    return PurePosixPath(path).suffix.lower()
