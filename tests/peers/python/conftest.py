from itertools import count
from textwrap import dedent, indent

import pytest

from ringscope.peers.python.loading.code import from_source

_versions = count()


@pytest.fixture
def load():
    """Return a function that loads a node from the `body` of its class, never from the cache.

    The body begins in line 3 of `mine.py`. The code `after` follows the class.
    """

    def load(body, after=""):
        head = "import ringscope as rs\nclass Mine(rs.Node):\n"
        text = head + indent(dedent(body).strip(), "    ") + "\n" + dedent(after)
        return from_source("mine", f"{text}\n# Version {next(_versions)}\n")

    return load
