"""The options of an upload can be given in the query string or in the form."""

from io import BytesIO
from unittest.mock import Mock

import pytest
from tests.server.conftest import application
from tests.server.jobs.test_log_gradings import correct_log

from ringscope.server.commands.table import ROUTES
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import invalid
from ringscope.server.web.factory import Config

OPTIONS = {"conf": "create", "rubric": "official", "kind": "mp2", "attempt": "last"}


def post_log(client, query, form):
    log = BytesIO(correct_log("create")), "dbg.log"
    return client.post("/api/grade-log", query_string=query, data={"log": log, **form})


def test_every_option_of_an_upload_is_accepted_in_the_query_and_in_the_form():
    for route in ROUTES:
        if route.upload and route.upload.query is not None:
            options = route._others - {route.upload.files, *route.upload.optional}
            assert options == route.in_query == set(route.upload.texts), route.path


@pytest.mark.slow
def test_logs_get_the_same_grades_with_options_in_the_query_or_in_the_form(client):
    answers = [post_log(client, *where) for where in ((OPTIONS, {}), ({}, OPTIONS), ({}, {}))]
    assert [answer.status_code for answer in answers] == [200, 200, 200]
    in_query, in_form, default = (answer.json["sets"][0]["strict"] for answer in answers)
    assert in_query == in_form != default


@pytest.mark.slow
@pytest.mark.parametrize(
    ("query", "form", "status"),
    [
        ({"conf": "nothing"}, {}, 404),
        ({}, {"kind": "mp3"}, 400),
        ({}, {"kind": ["mp1", "mp2"]}, 400),
        ({"kind": "mp1"}, {"kind": "mp2"}, 422),
    ],
)
def test_wrong_or_repeated_option_of_logs_is_rejected(client, query, form, status):
    assert post_log(client, query, form).status_code == status


@pytest.mark.slow
def test_options_of_programs_are_read_from_the_form(tmp_path, monkeypatch):
    with application(Config(tmp_path, limits=ServerLimits(grades_programs=True))) as client:
        start = Mock(side_effect=invalid("the test needs no grading"))
        jobs = client.application.extensions["ringscope"].program_gradings
        monkeypatch.setattr(jobs, "start", start)
        form = {"file": (BytesIO(b""), "MP1Node.cpp"), "kind": "mp1", "runs": "3"}
        client.post("/api/grade-program?student=Ann", data=form)
    rules = start.call_args.args[1]
    assert (rules.kind, rules.runs, rules.student) == ("mp1", 3, "Ann")
