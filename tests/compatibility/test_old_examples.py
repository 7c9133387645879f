"""Earlier versions of the example nodes work as they did before they moved into `legacy`."""

from contextlib import closing

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.cli import main
from ringscope.nodes.loading.files import load_node
from ringscope.server.storage.served_files import FileOffer, ServedFiles
from ringscope.testcases import NODES_DIR

OLD = "counter@330599759be4"
RELEASED_PATH = NODES_DIR / f"{OLD}.py"


def test_released_path_works_in_the_library():
    assert rs.load(RELEASED_PATH).node == load_node(RELEASED_PATH).reference == OLD


@pytest.mark.slow
@pytest.mark.parametrize("words", [[], ["small.conf", "--node"]])
def test_released_path_works_in_the_shell(words, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "small.conf").write_text("MAX_NNB: 3\n")
    result = CliRunner().invoke(main, ["export", *words, str(RELEASED_PATH), "--format", "conf"])
    assert f"NODE: {OLD}" in result.stdout.splitlines()


@pytest.mark.slow
def test_public_server_that_offers_the_examples_has_their_old_versions(tmp_path):
    with closing(ServedFiles(FileOffer(folders=[NODES_DIR], is_public=True), tmp_path)):
        assert (tmp_path / f"{OLD}.py").is_file()
