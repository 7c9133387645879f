"""What the name of a folder says: whose work it holds, or only what kind of work, or which copy."""

import re

from ringscope.intake.archives import ARCHIVE_ENDING
from ringscope.phrasing import blank_unprintable

_COPY = "v|version|old|older|new|final|copy|backup|bak|orig|original|draft|try|attempt|fixed"
_KIND = (
    "mp ?[12]|cs ?425|assignment|project|homework|work|code|src|sources?|build|bin|main|master"
    "|membership|protocol|gossip|kv|kvstore|store|key|value|fault|tolerant|of|my"
    "|skeleton|template|starter|solutions?|reference|submission|tests?|testcases|tmp|temp|misc"
    "|notes?|docs?|reports?|writeup|readme|license|logs?|out|output|results?|grades?|feedback"
    "|screenshots?|images?|pictures|figures|scripts?|folder|untitled"
)
#: Words that name nobody, and the numbers of copies.
_COMMON = re.compile(rf"(?<![^\W_])(({_COPY}) ?\d?|{_KIND})(?![^\W_])|\(\d\)")
_DATE = re.compile(r"(?<!\d)20\d\d[-_.]?[01]\d[-_.]?[0-3]\d([-_T ]\d\d[-_.]?\d\d([-_.]?\d\d)?)?")
_SECTION = re.compile(
    r"(?i)(sec(tion)?|campus|lab)([-_ ]\w+|\d+)?|(late|early|on[-_ ]?time)([-_ ]\w+)?"
    r"|class|students|submissions( ?\(\d+\))?"
)


def without_ending(path: str) -> str:
    """Return the printable name of a folder, an archive or a node, without `.zip` or `.py`."""
    return blank_unprintable(ARCHIVE_ENDING.sub("", path).removesuffix(".py"))


def own_part(name: str, with_dates: bool = True) -> str:
    """Return what may be somebody's name: `ann` of `mp1_ann_final`, and nothing of `mp1 (2)`."""
    name = without_ending(name) if with_dates else _DATE.sub("", without_ending(name))
    return " ".join(re.findall(r"[^\W_]+", _COMMON.sub("", re.sub("[-_.]", " ", name.casefold()))))


def is_section(name: str) -> bool:
    """Return whether a folder is called like a part of a class, and not like a student."""
    return _SECTION.fullmatch(ARCHIVE_ENDING.sub("", name)) is not None
