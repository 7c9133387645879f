"""Distinguish folders named after a person from generic ones such as `src` or `mp1 (2)`."""

import re

from ringscope.support.intake.archives import ARCHIVE_ENDING
from ringscope.support.lazy import lazy_pattern
from ringscope.support.phrasing import blank_unprintable

_COPY = "v|version|old|older|new|final|copy|backup|bak|orig|original|draft|try|attempt|fixed"
_KIND = (
    "mp ?[12]|cs ?425|assignment|project|homework|work|code|src|sources?|build|bin|main|master"
    "|membership|protocol|gossip|kv|kvstore|store|key|value|fault|tolerant|of|my"
    "|skeleton|template|starter|solutions?|reference|submission|tests?|testcases|tmp|temp|misc"
    "|notes?|docs?|reports?|writeup|readme|license|logs?|out|output|results?|grades?|feedback"
    "|screenshots?|images?|pictures|figures|scripts?|folder|untitled"
)
#: Generic words that are not a person's name, and copy numbers such as `(2)`.
_GENERIC_WORDS = lazy_pattern(rf"(?<![^\W_])(({_COPY}) ?\d?|{_KIND})(?![^\W_])|\(\d\)")
_DATE = lazy_pattern(r"(?<!\d)20\d\d[-_.]?[01]\d[-_.]?[0-3]\d([-_T ]\d\d[-_.]?\d\d([-_.]?\d\d)?)?")
_SECTION = lazy_pattern(
    r"(?i)(sec(tion)?|campus|lab)([-_ ]\w+|\d+)?|(late|early|on[-_ ]?time)([-_ ]\w+)?"
    r"|class|students|submissions( ?\(\d+\))?"
)


def without_extension(path: str) -> str:
    """Remove an archive extension or `.py` from `path`, and blank out unprintable characters."""
    return blank_unprintable(ARCHIVE_ENDING.sub("", path).removesuffix(".py"))


def personal_part(name: str, with_dates: bool = True) -> str:
    """Return a folder name in lowercase, without generic words, to leave a person's name.

    For example, `mp1_ann_final` gives "ann", and `mp1 (2)` gives "". The digits of a date stay in
    the result, unless `with_dates` is false.
    """
    name = without_extension(name) if with_dates else _DATE.sub("", without_extension(name))
    return " ".join(
        re.findall(r"[^\W_]+", _GENERIC_WORDS.sub("", re.sub("[-_.]", " ", name.casefold())))
    )


def is_section(name: str) -> bool:
    """Return whether a folder name denotes part of a class, such as `section-2` or `late`."""
    return _SECTION.fullmatch(ARCHIVE_ENDING.sub("", name)) is not None
