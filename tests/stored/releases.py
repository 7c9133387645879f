"""The releases that have stored examples, which must still open.

A release is listed only if it has changed the rules or a stored format; see `record.py`. This
module imports nothing from `ringscope`, so that it also works with an old release.
"""

import json
from pathlib import Path
from typing import Any, NamedTuple


class Release(NamedTuple):
    """An earlier release, and the records that it made.

    Attributes:
        name: The version without a final ".0", such as "0.11".
        commit: The commit that was released.
        rules: The number of the rules that its new runs followed.
    """

    name: str
    commit: str
    rules: int

    @property
    def folder(self) -> Path:
        """The folder with its records."""
        return Path(__file__).with_name(f"stored-{self.name}")

    @property
    def expected(self) -> dict[str, Any]:
        """What its server showed of the things that `store.py` stored."""
        return json.loads((self.folder / "expected.json").read_text())

    @property
    def links(self) -> dict[str, Any]:
        """The links of its static site, which `store_site.py` recorded."""
        return json.loads((self.folder / "site-links.json").read_text())


RELEASES = [
    Release("0.6", "ea0d2f5", 6),
    Release("0.8", "5b7e0cf", 7),
    Release("0.9", "7d3e02d3", 8),
    Release("0.10", "046e9d3c", 9),
    Release("0.11", "4d0fc46e", 10),
    Release("0.12", "5561f04e", 11),
    Release("0.13", "c833c685", 12),
    Release("0.14", "956596df", 13),
    Release("0.15", "0e9e1b59", 13),
]
