"""`from ringscope import *` gives the public names, and nothing else."""

import ringscope


def test_star_import_gives_exactly_the_public_names():
    names = {}
    exec("from ringscope import *", names)
    assert names.keys() - {"__builtins__"} == set(dir(ringscope)) - {"__version__"}
    assert names["run"] is ringscope.run
