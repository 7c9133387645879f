"""On the Swagger page, "Try it out" works if the user gives nothing but a file or an id."""

from urllib.parse import urljoin
from xml.etree import ElementTree

import pytest
from playwright.sync_api import expect
from tests.browser.conftest import ROOT
from tests.browser.diagnostics import serving
from tests.grading.submissions.programs.conftest import NEEDS_MAKE

from ringscope.server.commands.guide import GROUPS, MAIN_REQUESTS

JSON = "application/json"
CONF = {"name": "mine.conf", "mimeType": "", "buffer": b"MAX_NNB: 10\nCRUD_TEST: CREATE\n"}
LOG = {"name": "dbg.log", "mimeType": "", "buffer": (ROOT / "tests/golden/create.log").read_bytes()}
MAKEFILE = {"name": "Makefile", "mimeType": "", "buffer": b"all:\n\tfalse\n"}
#: The two ways to give a scenario: to choose a file, or to keep the JSON example.
each_variant = pytest.mark.parametrize(
    "variant", [{"file": CONF}, {"media": JSON}], ids=["form", "json"]
)


@pytest.fixture(scope="module")
def address(tmp_path_factory):
    with serving(tmp_path_factory.mktemp("swagger") / "instance", "--grade-programs") as found:
        yield found


@pytest.fixture
def swagger(open_page):
    return open_page("/openapi/swagger")


def try_out(page, request, *, file=None, media=None, **fields):
    """Execute an operation, such as "GET /api", as a user does, and return the response."""
    method, path = request.split()
    summary = page.locator(f".opblock-summary-path[data-path='{path}']")
    block = page.locator(f".opblock-{method.lower()}", has=summary)
    block.locator(".opblock-summary-method").click()
    block.get_by_role("button", name="Try it out").click()
    if media:
        block.get_by_label("Request content type").select_option(media)
    if file:
        block.locator("input[type=file]").first.set_input_files(file)
    for name, value in fields.items():
        row = block.locator(f"tr[data-param-name={name}], tr[data-property-name={name}]")
        row.locator("input[type=text]").fill(value)
    with page.expect_response(lambda response: "/api" in response.url) as sent:
        block.get_by_role("button", name="Execute").click()
    shown_status = block.locator(".live-responses-table tbody .response-col_status")
    expect(shown_status).to_contain_text(str(sent.value.status))
    return sent.value


def test_swagger_begins_with_the_main_operations_and_links_to_the_manual(swagger, address):
    expect(swagger.locator(".opblock-tag > a")).to_have_text([group.name for group in GROUPS])
    first_group = swagger.locator(".opblock-tag-section").first
    methods = first_group.locator(".opblock-summary-method").all_inner_texts()
    paths = first_group.locator(".opblock-summary-path").all()
    requests = [f"{m} {p.get_attribute('data-path')}" for m, p in zip(methods, paths, strict=True)]
    assert requests == list(MAIN_REQUESTS)
    link = swagger.get_by_role("link", name="manual", exact=True).get_attribute("href")
    assert urljoin(swagger.url, link) == f"{address}/manual/index.html"


@pytest.mark.release
@each_variant
def test_swagger_uploads_lists_and_grades_a_scenario(swagger, variant):
    uploaded = try_out(swagger, "POST /api/scenarios", **variant)
    assert uploaded.status == 201
    name = uploaded.json()["name"]
    assert name in [entry["name"] for entry in try_out(swagger, "GET /api/scenarios").json()]

    grading = try_out(swagger, "POST /api/grade", scenario=name).json()
    assert (grading["scenarios"], grading["verdict"]) == ([name], "passed")
    assert try_out(swagger, "GET /api/grade/{job}", job=grading["job"]).json() == grading


@each_variant
@pytest.mark.release
def test_swagger_grades_without_an_upload(swagger, variant):
    assert try_out(swagger, "POST /api/grade", **variant).json()["verdict"] == "passed"
    report = try_out(swagger, "POST /api/grade/junit.xml", **variant)
    assert ElementTree.fromstring(report.text()).get("verdict") == "passed"


@pytest.mark.release
def test_swagger_grades_nothing_if_no_file_is_chosen(swagger):
    assert try_out(swagger, "POST /api/grade").status == 400


@pytest.mark.release
def test_swagger_grades_a_log(swagger):
    [graded] = try_out(swagger, "POST /api/grade-log", file=LOG).json()["sets"]
    assert graded["official"]["total"] == 3


@each_variant
@pytest.mark.release
def test_swagger_starts_a_run_adds_a_fault_and_reads_the_result(swagger, variant):
    started = try_out(swagger, "POST /api/runs", **variant).json()
    assert started["state"] == "paused"  # So the user can take any time for the next step.
    run = started["id"]
    assert try_out(swagger, "POST /api/runs/{run}/actions", run=run).status == 200
    assert try_out(swagger, "POST /api/runs/{run}/step", run=run).json()["state"] == "finished"
    verdict = try_out(swagger, "GET /api/runs/{run}/grade", run=run).json()["verdict"]
    assert (verdict["outcome"], verdict["cause"]) == ("passed", "survived")


@pytest.mark.parametrize(
    ("path", "variant"),
    [
        ("scenarios/check", {"file": CONF}),
        ("recognize", {"file": CONF}),
        ("preview", {"media": JSON}),
        ("experiments", {"file": CONF}),
        ("hunts", {"file": CONF}),
        ("grade-proposal", {"file": LOG}),
        ("grade-log/grades.csv", {"file": LOG}),
        pytest.param("grade-program", {"file": MAKEFILE}, marks=NEEDS_MAKE),
    ],
)
def test_swagger_sends_no_placeholder_with_other_uploads(swagger, path, variant):
    response = try_out(swagger, f"POST /api/{path}", **variant)
    assert response.ok, response.text()
