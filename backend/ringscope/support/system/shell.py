"""Format commands so that users can paste them into a POSIX shell or into PowerShell."""

import re
import shlex
from collections.abc import Iterable

from ringscope.support.system import IS_WINDOWS

#: Words that need no quotes in PowerShell. It would split a `-word` at a dot or a colon.
_PLAIN = r"(?!-[^-]*[.:])[\w./\\:=+-]+"
#: PowerShell also treats the typographic quotation marks as single quotes.
_QUOTES = "['‘’‚‛]"


def command_line(words: Iterable[object]) -> str:
    """Join `words` into a command line for this system's shell, quoting them where necessary."""
    return " ".join(map(_for_powershell if IS_WINDOWS else shlex.quote, map(str, words)))


def _for_powershell(word: str) -> str:
    if re.fullmatch(_PLAIN, word):
        return word
    # In Windows PowerShell 5, a trailing backslash would escape the closing quote.
    word = re.sub(r"\\\Z", "/", word)
    return "'" + re.sub(_QUOTES, r"\g<0>\g<0>", word) + "'"
