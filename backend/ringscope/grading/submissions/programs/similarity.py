"""Find C++ solutions that share most of their code, ignoring layout, comments and names."""

import re
from collections import Counter, defaultdict
from collections.abc import Mapping
from itertools import chain

import mmh3
import msgspec

from ringscope.support.lazy import lazy_pattern

#: Solutions are compared by their sequences of this many tokens.
SEQUENCE = 12
#: Two solutions are similar if more than this fraction of the shorter one is also in the other.
SIMILAR = 0.6
#: The minimum number of sequences outside the template, which is about twenty lines. A shorter
#: solution can resemble another one by chance.
MIN_SEQUENCES = 200

#: The pattern also accepts unclosed comments and literals, so that no text is scanned twice.
_TOKEN = lazy_pattern(
    r"""//[^\n]* | /\*.*?(?:\*/|\Z) | \bthis\s*-> | \bstd\s*:: | [{}]
    | (?P<literal>"(?>(?:\\.|[^"\\\n])*)"? | '(?>(?:\\.|[^'\\\n])*)'? | \d[\w.']*)
    | (?P<name>\w+)
    | (?P<sign>-> | :: | \S)""",
    re.DOTALL | re.VERBOSE,
)
#: Common names from the language, its library and the framework. Someone who copies code cannot
#: rename them, so they are kept. All other names are treated as equal.
_FIXED = lazy_pattern(
    "auto|bool|break|case|char|const|continue|delete|do|else|false|for|if|int|long|new|return|short"
    "|sizeof|switch|true|void|while|at|begin|clear|empty|end|erase|find|first|free|insert|malloc"
    "|map|memcpy|push_back|rand|second|size_t|string|vector|Address|Entry|MemberListEntry|Message"
    r"|MessageHdr|Node|ENsend|findNodes|getcurrtime|memberList|memberNode|log[A-Z]\w+"
)


class SimilarPair(msgspec.Struct, frozen=True):
    """The names of two similar solutions.

    `share` is the fraction of the shorter solution that also occurs in the other, from 0 to 1.
    """

    first: str
    second: str
    share: float


def fingerprint(source: str) -> frozenset[int]:
    """Return a set of hashes by which the C++ code `source` is compared with other solutions.

    Each hash covers `SEQUENCE` consecutive tokens. Comments, layout, the values of literals and the
    student's own names are ignored. The hashes are the same in every process.
    """
    tokens = [
        token[0] if token.lastgroup == "sign" or _FIXED.fullmatch(token[0]) else token.lastgroup
        for token in _TOKEN.finditer(source)
        if token.lastgroup
    ]
    return frozenset(
        mmh3.hash(" ".join(tokens[start : start + SEQUENCE]).encode(errors="replace"))
        for start in range(len(tokens) - SEQUENCE + 1)
    )


def similar_pairs(
    solutions: Mapping[str, frozenset[int]], template: frozenset[int] = frozenset()
) -> list[SimilarPair]:
    """Return the pairs of similar solutions, with the most similar pair first.

    Very short solutions are skipped. For speed, two solutions are compared only if the longer one
    contains one of the rarest token sequences of the shorter one. This is called prefix filtering,
    and it misses no similar pair.

    Args:
        solutions: The `fingerprint` of each solution of one assignment, by name.
        template: The fingerprint of the code that all students were given, which is ignored. By
            default, it is inferred as the sequences that more than half of the solutions have. With
            that default, at least four solutions are needed to find a pair.
    """
    frequency = Counter(chain.from_iterable(solutions.values()))
    given = template or {seq for seq, times in frequency.items() if 2 * times > len(solutions)}
    written = {name: sequences - given for name, sequences in solutions.items()}
    longer: dict[int, list[str]] = defaultdict(list)
    pairs = []
    for name, sequences in sorted(written.items(), key=lambda item: -len(item[1])):
        if len(sequences) < MIN_SEQUENCES:
            break
        shared = sorted((seq for seq in sequences if frequency[seq] > 1), key=frequency.__getitem__)
        rarest = shared[: -int(SIMILAR * len(sequences))]
        for other in {other for seq in rarest for other in longer[seq]}:
            share = len(sequences & written[other]) / len(sequences)
            if share > SIMILAR:
                pairs.append(SimilarPair(min(name, other), max(name, other), round(share, 3)))
        for seq in shared:
            longer[seq].append(name)
    return sorted(pairs, key=lambda pair: (-pair.share, pair.first, pair.second))
