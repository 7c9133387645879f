"""A program's values are converted to built-in types before they leave its process."""

from ringscope.peers.programs.guest.inspection import plain


def test_a_key_that_cannot_be_hashed_after_its_conversion_becomes_a_string():
    value = {(1, frozenset({2})): "nested", frozenset({3}): "set", (4, 5): "tuple"}
    assert plain(value) == {"(1, {2})": "nested", "{3}": "set", (4, 5): "tuple"}
