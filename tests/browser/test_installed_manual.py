"""With only a wheel and no network, every link and every named file leads somewhere."""

import ast
import re
import sys
from contextlib import chdir
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import urldefrag, urljoin

import pytest
import requests
from hatchling.build import build_wheel
from playwright.sync_api import expect
from tests.installing import copy_sources, in_shell, install
from tests.server.conftest import serving
from tests.waiting import PATIENCE

import ringscope as rs
from ringscope.cli.group import COMMANDS

pytestmark = [pytest.mark.slow, pytest.mark.posix("the layout of a virtual environment")]

#: A path that begins at the top of the repository.
REPOSITORY_PATH = re.compile(r"(?<![\w./-])(?:backend|docs|frontend|testcases|tests)/[\w./-]*\w")
#: These pages explain the source code to people who have cloned it.
FOR_CONTRIBUTORS = ("/manual/CONTRIBUTING.html", "/manual/docs/architecture.html")
MANUAL_COMMAND = re.compile(r"ringscope\s+manual\s+([a-z][\w/-]*)(?:`|\s*$)")
READ_TEST = "MAX_NNB: 10\nCRUD_TEST: READ\n"
SCENARIOS = {
    "Passed": READ_TEST,
    "Failed": READ_TEST + "AT 140 FAIL 8\nAT 140 FAIL 10\nAT 140 FAIL 5\n",
    "Not decided": "MAX_NNB: 10\nTICKS: 100\nAT 99 FAIL 3\n",
}
#: The reference page that explains each word of a result.
RESULT_WORDS = {
    "Passed": "fault-tolerance",
    "Failed": "fault-tolerance",
    "Not decided": "fault-tolerance",
    "beyond the limits": "fault-tolerance",
    "does not apply": "fault-tolerance",
    "survived": "fault-tolerance",
    "bug": "fault-tolerance",
    "damaged": "fault-tolerance",
    "wrong answer": "fault-tolerance",
    "never exercised": "nodes",
    "not confirmed": "cpp",
    "provisional": "cpp",
    "in doubt": "submissions",
}


class Document(HTMLParser):
    """The links, the loaded files, the anchors and the inline code of a web page."""

    def __init__(self, html):
        super().__init__()
        self.links = []
        self.loaded = []
        self.anchors = {""}
        self.code = []
        self._open_tags = []
        self.feed(html)

    def handle_starttag(self, tag, attributes):
        values = dict(attributes)
        self.anchors.add(values.get("id", ""))
        if address := values.get("href") or values.get("src"):
            (self.links if tag == "a" else self.loaded).append(address)
        if tag in ("pre", "code"):
            self._open_tags.append(tag)

    def handle_endtag(self, tag):
        if tag in ("pre", "code"):
            self._open_tags.pop()

    def handle_data(self, data):
        if self._open_tags == ["code"]:
            self.code.append(data)


@pytest.fixture(scope="module")
def environment(tmp_path_factory):
    """A virtual environment with the wheel, in an otherwise empty folder."""
    sources = copy_sources(tmp_path_factory.mktemp("sources"))
    with chdir(sources):
        wheel = sources / build_wheel(".")
    folder = tmp_path_factory.mktemp("user") / "environment"
    install(wheel, sys.executable, folder, is_pinned=True)
    return folder


@pytest.fixture(scope="module")
def package(environment):
    [folder] = environment.glob("lib/*/site-packages/ringscope")
    return folder


@pytest.fixture(scope="module")
def installed(environment):
    """The address of the installed package's server."""
    with serving(environment.parent / "instance", python=str(environment / "bin/python")) as server:
        yield server.url


@pytest.fixture(scope="module")
def documents(installed):
    """Every page of the manual by its address, found by following the links of the first page."""
    found = {}
    waiting = [f"{installed}/manual/"]
    seen = set(waiting)
    with requests.Session() as client:
        while waiting:
            address = waiting.pop()
            response = client.get(address, timeout=PATIENCE)
            assert response.status_code == 200, address
            if not response.headers["Content-Type"].startswith("text/html"):
                continue
            document = found[address] = Document(response.text)
            for link in document.links + document.loaded:
                target = urldefrag(urljoin(address, link)).url
                if target.startswith(f"{installed}/") and target not in seen:
                    seen.add(target)
                    waiting.append(target)
    return found


@pytest.fixture
def tab(browser, installed):
    """A tab that fails the test if it has an error, or asks for anything but the server."""
    errors = []

    def refuse(route):
        errors.append(route.request.url)
        route.abort()

    with browser.new_context() as context:
        context.set_default_timeout(PATIENCE * 1000)
        context.route(lambda address: not address.startswith(f"{installed}/"), refuse)
        context.on("weberror", lambda error: errors.append(str(error.error)))
        context.on(
            "console", lambda line: "Content Security" in line.text and errors.append(line.text)
        )
        yield context.new_page()
    assert errors == []


@pytest.mark.release
def test_links_of_the_served_manual_reach_every_page_and_anchor(documents, installed, package):
    broken = []
    for address, document in documents.items():
        for link in document.links:
            target, anchor = urldefrag(urljoin(address, link))
            if target in documents and anchor not in documents[target].anchors:
                broken.append((address, link))
    assert broken == []
    sources = (package / "manual").glob("docs/*/*.md")
    pages = {f"{installed}/{page.relative_to(package).with_suffix('.html')}" for page in sources}
    assert len(pages) > 40
    assert pages <= documents.keys()


def test_served_manual_loads_no_file_from_another_host(documents):
    loaded = {address for document in documents.values() for address in document.loaded}
    assert [address for address in loaded if "//" in address] == []


def test_files_that_the_manual_names_are_in_the_package(documents, package):
    named = {
        path
        for address, document in documents.items()
        if not address.endswith(FOR_CONTRIBUTORS)
        for path in REPOSITORY_PATH.findall(" ".join(document.code))
    }
    assert named
    homes = package, package / "manual"
    assert [path for path in named if not any((home / path).exists() for home in homes)] == []


def test_manual_publishes_only_the_scenarios_and_examples_that_it_links_to(documents, package):
    linked = {link.lstrip("./") for document in documents.values() for link in document.links}
    files = filter(Path.is_file, (package / "manual/testcases").rglob("*"))
    published = {file.relative_to(package / "manual").as_posix() for file in files}
    assert "testcases/read.conf" in published
    assert published <= linked


@pytest.mark.release
def test_help_and_messages_name_only_pages_that_the_command_can_show(environment, package):
    def ringscope(*words):
        return in_shell(environment.parent, environment / "bin/ringscope", *words)

    helps = [ringscope("--help"), *(ringscope(name, "--help") for name in COMMANDS)]
    assert all(MANUAL_COMMAND.search(text) for text in helps[1:])
    texts = helps + list(read_messages(package))
    named = {path for text in texts for path in REPOSITORY_PATH.findall(text)}
    assert named == {"testcases/NAME.conf"}, "Only this file of the course's own folder is named."
    for page in {page for text in texts for page in MANUAL_COMMAND.findall(text)}:
        assert ringscope("manual", page).startswith("# "), page


def read_messages(package):
    """Yield every text that the package may show: its strings, public help and page."""
    for file in package.rglob("*.py"):
        is_example = file.relative_to(package).parts[0] in ("manual", "testcases")
        if is_example or file.name.startswith("manual"):  # Their paths are within the manual.
            continue
        nodes = list(ast.walk(ast.parse(file.read_text("utf-8"))))
        docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
        for node in nodes:
            if isinstance(node, ast.Constant) and node not in docstrings:
                yield str(node.value)
    for name in rs.__all__:
        public = getattr(rs, name)
        for member in public, *vars(public).values():
            yield str(member.__doc__)
    for script in package.glob("server/static/**/*.js"):
        yield script.read_text("utf-8")


@pytest.mark.parametrize("path", ["/", "/course", "/grade", "/learn"])
def test_links_of_the_page_lead_into_the_manual(tab, installed, documents, path):
    tab.goto(installed + path)
    expect(tab.get_by_role("banner").get_by_role("link", name="Manual")).to_be_visible()
    tab.get_by_role("button", name="Help").click()
    expect(tab.get_by_role("dialog").get_by_role("link", name="manual")).to_be_visible()
    for link in set(tab.eval_on_selector_all("a[href]", "links => links.map(link => link.href)")):
        address, anchor = urldefrag(link)
        assert address.startswith(installed)
        assert requests.get(address, timeout=PATIENCE).ok, link
        if "/manual/" in address:
            assert anchor in documents[address].anchors


@pytest.mark.parametrize("word", SCENARIOS)
def test_a_result_links_to_the_section_that_explains_it(tab, installed, word):
    body = {"text": SCENARIOS[word], "speed": 0}
    run = requests.post(f"{installed}/api/runs", json=body, timeout=PATIENCE).json()
    tab.goto(f"{installed}/runs/{run['id']}")
    with tab.expect_popup() as opened:
        tab.get_by_role("region", name="Status").get_by_role("link", name=word).press("Enter")
    expect(opened.value.locator(":target")).to_have_text(word)


@pytest.mark.release
def test_served_manual_has_its_version_pictures_and_figures(tab, installed):
    tab.goto(f"{installed}/manual")
    expect(tab).to_have_title(f"Ringscope {rs.__version__}")
    assert tab.locator("article img").evaluate("picture => picture.naturalWidth") > 0
    tab.goto(f"{installed}/manual/docs/notebooks/swim.html")
    expect(tab.locator(".main-svg").first).to_be_visible()


def test_search_lists_first_the_page_that_explains_a_word_of_a_result(tab, installed):
    tab.goto(f"{installed}/manual/")
    search = tab.get_by_role("textbox", name="Search")
    hits = tab.locator(".md-search-result__link")
    for words, page in RESULT_WORDS.items():
        search.fill(words)
        search.press("End")  # The search starts when a key is released.
        address = re.compile(rf"/reference/{page}\.html")
        expect(hits.first).to_have_attribute("href", address)
        search.clear()
        search.press("End")
        expect(hits).to_have_count(0)


def test_an_autograder_gets_no_manual_because_its_tutorials_have_solutions(environment, tmp_path):
    program = (
        "import pathlib\n"
        "from ringscope.grading.submissions.programs.node_python import copy_ringscope\n"
        "copy_ringscope(pathlib.Path())"
    )
    in_shell(tmp_path, environment / "bin/python", "-c", program)
    assert (tmp_path / "ringscope/__init__.py").is_file()
    assert list(tmp_path.rglob("*.md")) == []
