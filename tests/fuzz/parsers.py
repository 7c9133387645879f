"""Feeds every parser with mutations of our own samples: `python -m fuzz.parsers INPUTS FOLDER`.

A finding is an exception that is no refusal, a broken invariant, or an input that takes long.  The
smallest input of each kind of finding is kept in FOLDER.  A third argument is the seed; the same
arguments give the same inputs on every machine.
"""

import gzip
import io
import re
import signal
import sys
import tarfile
import time
import traceback
import zipfile
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from random import Random

import ringscope as rs
from ringscope.analysis.exports.run_folder import write_run
from ringscope.analysis.lessons.conditions import LessonError, parse_prediction
from ringscope.analysis.lessons.lesson_file import parse_lesson
from ringscope.grading.students.folders import by_student
from ringscope.grading.submissions.logs.grade import grade_log_set
from ringscope.grading.submissions.logs.log_sets import find_log_class
from ringscope.simulation.faults.registry import VERBS, parse_action, parse_line
from ringscope.simulation.scenario import Scenario, ScenarioError, shipped
from ringscope.simulation.scenario.conditions import CONDITION_FORMS
from ringscope.simulation.scenario.conf_syntax import ErrorCollector, parse_entries
from ringscope.simulation.scenario.recorded import recorded_run
from ringscope.simulation.scenario.run_id import run_id, run_to_conf
from ringscope.simulation.scenario.settings import SETTINGS
from ringscope.simulation.scenario.stored_text import as_stored
from ringscope.support.intake import values
from ringscope.support.intake.archives import ZipLimits
from ringscope.support.intake.decoding import decode
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.recognition import kind_of
from ringscope.support.intake.trees import open_tree
from ringscope.support.intake.unwrapping import unwrap
from ringscope.support.testcases import TESTCASES_DIR

#: An input of at most 200 kB counts as slow if it takes longer than this many steps of a Python
#: loop on the same machine, which is a few seconds.
SLOW_LOOP_STEPS = 20_000_000
#: By parser that takes long: the divisor of its number of inputs.
THINNING = {"scenario": 5, "lesson": 10, "archive": 4, "log": 50}
REFUSALS = (ScenarioError, LessonError, values.UnreadableError, IntakeError)
PIECES = [
    piece.encode()
    for piece in (
        *SETTINGS, *VERBS, *values.QUOTES,
        *" \t\n\r\0\f\\#:=,;.-–|%@[]{}()019²７ſİ\xa0\u0301\u200b",
        "AT 5 ", " VIA ", " UNTIL ", "peer ", " ticks", "//", "/*", "*/", "```", "\x1b[0m", "> ",
        "1,000", "1e9", "9" * 30, "not ", " and ", "\nseed=7\n", "\u2028", "\u200d", '"""',
    )
]  # fmt: skip


def mutated(random: Random, samples: list[bytes]) -> bytes:
    data = random.choice(samples)
    for _ in range(random.choice((1, 1, 2, 3, 6))):
        start = random.randint(0, len(data))
        if random.random() < 0.5 and (gap := re.compile(rb"\s|$").search(data, start)):
            start = random.choice(gap.span())
        end = start + random.choice((0, 0, 0, 1, 1, 4, 30))
        other, fraction = random.choice(samples), random.random()
        piece = random.choice([
            *random.sample(PIECES, 4), b"", random.randbytes(end - start),
            data[start:end].swapcase(), other[int(fraction * len(other)) :][:40],
        ])  # fmt: skip
        times = 50_000 // (len(piece) + 1) if random.random() < 0.002 else 1
        data = data[:start] + piece * times + data[end:]
    return data[:200_000]


def scenario(text: str) -> None:
    with suppress(ScenarioError):
        plain = _entries(text)
        assert _entries(Scenario(as_stored(text)).text) == plain, "a stored text changed"
    first = Scenario(text)
    try:
        again = Scenario(run_to_conf(first.text, 1, first.rules))
    except ScenarioError as error:
        raise AssertionError("its own text is refused") from error
    assert run_id(again, 1) == run_id(first, 1), "its own text is another run"


def _entries(text: str) -> list[object]:
    found = parse_entries(text, ErrorCollector(""), SETTINGS)
    return [
        SETTINGS[entry.key].read(entry.value) if entry.key else parse_line(entry.value)
        for entry in found
        if entry.key != "NODE"
    ]


def action(text: str) -> None:
    first = parse_action(text, 5, 12)
    assert parse_action(first.text, 5, 12) == parse_line(str(first)) == first


def value(text: str) -> None:
    for kind in ("whole", "number", "probability", "flag", "word", "range", "list"):
        with suppress(values.UnreadableError):
            getattr(values, f"read_{kind}")(text)
    values.read_peers(text, 100)


def any_file(data: bytes) -> None:
    kind_of(data)
    unwrap(decode(data).text)


def archive(path: Path) -> None:
    for file in by_student(open_tree(path, ZipLimits())).files.values():
        with file.open() as stream:
            stream.read()


def log(path: Path) -> None:
    for log_set in find_log_class(path).sets:
        problem = grade_log_set(log_set, "both").problem
        assert not re.search(r"[a-z]Error|a bug in", problem or ""), problem


def _archives(content: bytes) -> Iterator[bytes]:
    yield gzip.compress(content, mtime=0)
    for mode in ("w", "w:bz2", "w:xz"):
        with tarfile.open(fileobj=(packed := io.BytesIO()), mode=mode) as tar:
            member = tarfile.TarInfo("./ann/read.log")
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))
        yield packed.getvalue()[:2048]
    for name, method in (("müller/dbg.log", 8), ("ann_12_34_mp2.zip", 0), ("class.zip", 14)):
        with zipfile.ZipFile(packed := io.BytesIO(), "w") as outer:
            outer.writestr(zipfile.ZipInfo(name), content, method)
        yield (content := packed.getvalue())


def targets(folder: Path) -> dict[str, tuple[Callable[[bytes], object], list[bytes]]]:
    """Return by name what parses bytes, and its samples."""

    def text(parse: Callable[[str], object]) -> Callable[[bytes], object]:
        return lambda data: parse(decode(data).text)

    def file(parse: Callable[[Path], object], name: str) -> Callable[[bytes], object]:
        return lambda data: ((folder / name).write_bytes(data), parse(folder / name))

    logs = []
    for name in ("multifailure", "delete", "read"):
        write_run(rs.load(name, keys=2, ticks=300), 1, folder / name)
        logs.append((folder / name / "dbg.log").read_bytes())
    margins = (b"> ", b"\x1b[32m", b"2026-01-02T03:04:05Z ", b"    12\t")
    logs += [re.sub(b"(?m)^", margin, logs[1]) for margin in margins]
    logs += [re.sub(b"(.{60})", b"\\1\n", logs[2]), logs[0] + logs[1]]
    started = (folder / "read" / "events.jsonl").read_bytes().partition(b"\n")[0]
    typed = sorted((Path(__file__).parents[1] / "simulation/scenario" / "typed").iterdir())
    confs = [
        re.sub(rb"(?m)^#.*\n", b"", path.read_bytes()) for path in [*shipped().values(), *typed * 4]
    ]
    lessons = [path.read_bytes() for path in sorted(TESTCASES_DIR.glob("lessons/*.toml"))]
    facts = [re.sub(r" \(.*?\)", "", form.example).encode() for form in CONDITION_FORMS]
    wide = [confs[0].decode().encode(code) for code in ("utf-16", "utf-32", "utf-16-be")]
    return {
        "scenario": (text(scenario), confs),
        "action": (text(action), [verb.usage()[-1].encode() for verb in VERBS.values()]),
        "value": (text(value), b"1,000 0.25 10% 1/3 0x1p-2 1-5,7 yes 1e3".split()),
        "condition": (text(parse_prediction), [*facts, b"tick 1 after 1-5 ticks"]),
        "lesson": (text(lambda source: parse_lesson(source, "fuzz")), lessons),
        "recording": (text(lambda lines: recorded_run(lines.split("\n"))), [started]),
        "text": (any_file, [*wide, b"```\n$ cat a\n 1\tb\n```", b'> "a",\n> "b"']),
        "archive": (file(archive, "input.zip"), [*_archives(logs[0][:300])]),
        "log": (file(log, "input.log"), logs),
    }


class Slow(BaseException):
    """Not an `Exception`, which a parser might catch."""


def measure_slow_seconds() -> float:
    """Return the processor seconds that this machine needs for `SLOW_LOOP_STEPS` steps."""
    steps, began = 1_000_000, time.process_time()
    sum(number * number for number in range(steps))
    return (time.process_time() - began) * SLOW_LOOP_STEPS / steps


def main(inputs: int, folder: Path, seed: int) -> int:
    def interrupt(*_: object) -> None:
        raise Slow

    signal.signal(signal.SIGVTALRM, interrupt)
    slow_seconds = measure_slow_seconds()
    print(f"seed {seed}; an input is slow after {slow_seconds:.1f} processor seconds")
    smallest: dict[str, int] = {}
    for name, (parse, samples) in targets(folder).items():
        random, count, refused = Random(f"{seed} {name}"), inputs // THINNING.get(name, 1), 0
        for _ in range(count):
            data = mutated(random, samples)
            try:
                signal.setitimer(signal.ITIMER_VIRTUAL, slow_seconds)
                parse(data)
            except REFUSALS:
                refused += 1
            except (Exception, Slow) as error:
                frames = traceback.extract_tb(error.__traceback__)
                last = ([frame for frame in frames if "ringscope" in frame.filename] or frames)[-1]
                kind = f"{name}-{type(error).__name__}-{Path(last.filename).stem}-{last.lineno}"
                if len(data) < smallest.get(kind, len(data) + 1):
                    smallest[kind] = len(data)
                    (folder / f"{kind}.found").write_bytes(data)
            signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        print(f"{name}: {count} inputs, {refused} refused")
    print(*sorted(smallest), sep="\n")
    return bool(smallest)


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1]), Path(sys.argv[2]), int((*sys.argv, 1)[3])))
