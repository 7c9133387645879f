r"""The registry of all kinds of sentence, each with a check against the `Truth` of its run.

A text is split into sentences, and a sentence that matches no pattern fails. So new wording needs a
new check:

    @SENTENCES.fact(r"Peer (?P<peer>\d+) is down")
    def peer_is_down(run, peer):
        assert peer in run.down

A check gets the run, and the named groups of its pattern. Groups of digits become numbers. A check
with the parameter `told` also gets a dictionary that the sentences of one text share, for words
such as "its" and "this". Patterns ignore the case of letters, and have no final full stop.

A part of a sentence that has many forms gets a `Patterns` of its own, which the sentence's check
calls.
"""

import inspect
import re
import traceback
from collections import Counter

#: A number, which may have commas.
N = r"\d+(?:,\d{3})*"
#: "peer 3", "peers 2 and 3", "peers 1-4 and 7" and so on. `parse_peers` reads it.
PEERS = r"peers? \d+(?:(?:, | and | to |[-–])\d+)*"
#: How often each kind was checked, by its name.
MET = Counter()
#: The name of each registered kind.
KINDS = []
#: For each kind that is a fact, the name of the module with its check.
FACT_MODULES = {}

_CAUSAL = re.compile(r"\b(so|because|therefore|caused?)\b(?! (far|that|many|soon))", re.IGNORECASE)
#: Advice tells the user what to do. With another first word, it would state something.
_ADVICE = re.compile(
    r"(To|If|For|Or|Otherwise|Then|Add|Change|Check|Choose|Click|Crash|End|Examine|Extend|Fix|Give"
    r"|Grade|Keep|Move|Open|Press|Raise|Remove|Replace|Restart|Run|See|Select|Set|Try|Use|Wait|Watch)\b"
)


class FalseStatementError(AssertionError):
    """A sentence is false, or no check is registered for it."""


class Patterns:
    """The kinds of a sentence, or of a part of one. The first matching pattern counts."""

    def __init__(self, name):
        self.name = name
        self._checks = []

    def fact(self, pattern, *, repeats_run=False):
        """Register the decorated function as the check of the texts that match `pattern`.

        A pattern that names a cause needs `repeats_run`: its check has to repeat the run without
        that cause, with `Truth.without`.
        """
        assert repeats_run or not _CAUSAL.search(pattern), f"{pattern!r} names a cause"

        def register(check):
            self._add(check.__name__, pattern, check)
            FACT_MODULES[KINDS[-1]] = check.__module__.rpartition(".")[2]
            return check

        return register

    def advice(self, *texts):
        """Register fixed sentences that say what to do, and claim nothing about the run."""
        for text in texts:
            assert _ADVICE.match(text), f"{text!r} is no instruction"
            assert not _CAUSAL.search(text), f"{text!r} names a cause"
            self._add(text, re.escape(text.removesuffix(".")), lambda run: None)

    def _add(self, name, pattern, check):
        kind = f"{self.name}: {name}"
        assert kind not in KINDS, kind
        KINDS.append(kind)
        wants_told = "told" in inspect.signature(check).parameters
        self._checks.append((kind, re.compile(pattern, re.IGNORECASE), check, wants_told))

    def check(self, text, run, told=None):
        """Check one sentence or part, and return what its check returns."""
        for kind, pattern, check, wants_told in self._checks:
            if match := pattern.fullmatch(text.removesuffix(".")):
                groups = {name: _convert(group) for name, group in match.groupdict().items()}
                if wants_told:
                    groups["told"] = {} if told is None else told
                MET[kind] += 1
                try:
                    return check(run, **groups)
                except FalseStatementError:
                    raise
                except Exception as error:  # For example, the text names an unknown operation.
                    raise FalseStatementError(
                        f"False ({kind}): {text!r} {_locate(error)}"
                    ) from error
        raise FalseStatementError(f"No check for this {self.name}: {text!r}")


SENTENCES = Patterns("sentence")


def _locate(error):
    """Return the statement of a check that has raised `error`, and the first line of the error."""
    message = str(error).partition("\n")[0][:200]
    return f"[{traceback.extract_tb(error.__traceback__)[-1].line}] {message}"


def _convert(group):
    is_number = group is not None and re.fullmatch(N, group)
    return int(group.replace(",", "")) if is_number else group


def parse_peers(text):
    """Return the numbers in a text that matches `PEERS`."""
    peers = set()
    for first, last in re.findall(r"(\d+)(?:(?: to |[-–])(\d+))?", text):
        peers.update(range(int(first), int(last or first) + 1))
    return peers


def split_sentences(text):
    """Split `text` at line breaks and after full stops."""
    parts = re.split(r"\n|(?<=\.)\s+", text)
    return [part.strip() for part in parts if part.strip()]


def list_false_statements(text, run, told=None, patterns=SENTENCES):
    """Return a message for each sentence of `text` that is false, or has no check."""
    told = {} if told is None else told
    messages = []
    for sentence in split_sentences(text):
        try:
            patterns.check(sentence, run, told)
        except FalseStatementError as error:
            messages.append(str(error))
    return messages
