"""Six tests of a teacher, and a store with a planted bug that one of them finds."""

from io import BytesIO
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile

from ringscope.support.testcases import NODES_DIR

TESTS = {
    "t1-new-value": """MAX_NNB: 10
TICKS: 160
POINTS: 10
AT 100 CREATE tea green
AT 120 UPDATE tea black
AT 140 READ tea EXPECT value black
""",
    "t2-must-fail": """MAX_NNB: 10
TICKS: 300
POINTS: 20
AT 100 CREATE tea green EXPECT success
AT 120 FAIL REPLICAS 2 tea
AT 121 READ tea EXPECT no success
""",
    "t3-repair-40": """MAX_NNB: 10
TICKS: 300
POINTS: 20
AT 100 CREATE tea green
AT 120 FAIL REPLICAS 1 tea
AT 121 EXPECT key tea has 3 copies WITHIN 40
""",
    "t4-no-false-removal": """MAX_NNB: 10
TICKS: 400
POINTS: 15
AT 60 DROP 0.2 UNTIL 300
EXPECT property accuracy holds
""",
    "t5-budget": """MAX_NNB: 10
TICKS: 160
POINTS: 15
AT 100 CREATE a 1
AT 110 CREATE b 2
AT 120 UPDATE a 3
AT 130 READ a
AT 140 READ b
EXPECT at most 90 store messages
""",
    "t6-stays-deleted": """MAX_NNB: 10
TICKS: 350
POINTS: 20
AT 100 CREATE tea green
AT 120 FAIL REPLICAS 1 tea
AT 180 DELETE tea
AT 250 READ tea EXPECT failure
""",
}


def write_stores(folder: Path) -> list[str]:
    """Return the paths of two new files: the example store, and a copy with a quorum of 1."""
    source = (NODES_DIR / "store.py").read_text("utf-8")
    assert "QUORUM = 2" in source
    (folder / "sound.py").write_text(source, "utf-8")
    (folder / "hasty.py").write_text(source.replace("QUORUM = 2", "QUORUM = 1"), "utf-8")
    return [str(folder / "sound.py"), str(folder / "hasty.py")]


def zip_of(files: dict[str, str]) -> bytes:
    """Return a zip of the texts in `files`, whose keys are paths."""
    packed = BytesIO()
    with ZipFile(packed, "w", ZIP_DEFLATED) as archive:
        for path, text in files.items():
            archive.writestr(path, text)
    return packed.getvalue()
