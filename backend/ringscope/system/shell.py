"""Commands as a user can paste them into the system's shell: sh and its kin, or PowerShell."""

import re
import shlex
from collections.abc import Iterable

from ringscope.system import IS_WINDOWS

#: What PowerShell passes on unchanged. It would split a word with one dash at a dot or a colon.
_PLAIN = r"(?!-[^-]*[.:])[\w./\\:=+-]+"
#: It takes the typographic ones for single quotes, too.
_QUOTES = "['‘’‚‛]"


def command_line(words: Iterable[object]) -> str:
    """Return the words of a command, or some of them, quoted as far as they need it."""
    return " ".join(map(_for_powershell if IS_WINDOWS else shlex.quote, map(str, words)))


def _for_powershell(word: str) -> str:
    if re.fullmatch(_PLAIN, word):
        return word
    # Windows PowerShell 5 would let a last backslash swallow the end of the word.
    word = re.sub(r"\\\Z", "/", word)
    return "'" + re.sub(_QUOTES, r"\g<0>\g<0>", word) + "'"
