from pathlib import Path
from typing import get_args

from ringscope.server import problems
from ringscope.server.problems import ProblemKind, bad_request, not_found, sentence


def test_the_detail_of_a_problem_is_a_sentence() -> None:
    problem = bad_request("no tick").problem
    assert (problem.status, problem.detail) == (400, "No tick.")
    assert sentence("why?") == "Why?"
    assert sentence("read.conf: is empty") == "read.conf: is empty.", "a file name keeps its case"


def test_problem_kind_is_part_of_the_type_urn() -> None:
    problem = not_found("there is no run 'a'", "unknown-run").problem
    assert problem.type == "urn:problem-type:ringscope:unknown-run"


def test_every_problem_kind_is_used_in_the_server_code() -> None:
    server = Path(problems.__file__).parent
    sources = (path.read_text("utf-8") for path in server.glob("**/*.py"))
    text = "".join(source.split("_TYPE_PREFIX =")[-1] for source in sources)
    assert [kind for kind in get_args(ProblemKind) if f'"{kind}"' not in text] == []
