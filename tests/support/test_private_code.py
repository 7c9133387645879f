"""Source lines and local paths are removed from messages, and everything else stays."""

import json

import pytest

from ringscope.support.private_code import hide_code, hide_code_in_file, quote_code


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("a.cpp:4: `delete ht;` frees twice", "a.cpp:4: `…` frees twice"),
        ("`a < b` (a.cpp:4) is false, with `a` = 3", "`…` (a.cpp:4) is false, with `a` = 3"),
        (f"{quote_code('f(); // `x` is odd')} crashes", "`…` crashes"),
        ("cut off in `if (a == b", "cut off in `…`"),
        (
            "a.cpp:4: error\n    4 | int x = y\n      |    ^",
            "a.cpp:4: error\n    4 | …\n      |    ^",
        ),
        ('File "/home/ann/a.py", line 4, in f\n    x = 1', 'File "a.py", line 4, in f\n    …'),
        ("see /home/ann/.cache/dbg.log and a/b", "see dbg.log and a/b"),
        ("/Users/ann/CS 425 (fall)/mp2/a.cpp:4", "a.cpp:4"),
        (r"'C:\\Users\\Ann Lee\\a.py' or ~/mp2/a.py", "'a.py' or a.py"),
        ("`ringscope grade /home/ann/mp2 --node a/b.py`", "`ringscope grade mp2 --node a/b.py`"),
    ],
)
def test_code_and_folders_are_hidden(text, expected):
    assert hide_code(text) == expected


@pytest.mark.parametrize(
    "text",
    [
        "GET /api/runs/1 or https://host/home/runs/1",
        "Line 3, `AT 5 READ tea EXPECT value black`; add `NODE: store` or `--seeds 1-5`",
        "O`Brien has 3/4 of `self.store`",
    ],
)
def test_names_commands_and_addresses_stay(text):
    assert hide_code(text) == text


@pytest.mark.parametrize(
    ("media_type", "content", "expected"),
    [
        ("text/csv", 'a,b,c\nsee `x y,"`f(a, b);`",90\n', 'a,b,c\nsee `…`,"`…`",90\n'),
        ("text/xml", '<a b="`x y" c="1">`f("a");`</a>', '<a b="`…`" c="1">`…`</a>'),
        ("application/jsonl", '{"a":"`x y"}\n{"b":1}\n', '{"a":"`…`"}\n{"b":1}\n'),
    ],
)
def test_a_file_keeps_its_form(media_type, content, expected):
    assert hide_code_in_file(content.encode(), media_type).decode() == expected


def test_json_keeps_what_users_have_typed_and_loses_the_code_of_gaps():
    typed = {"key": "/home/a/b", "conf": "# `x = 1`"}
    content = json.dumps({**typed, "gaps": [{"last_line": 4, "text": "x = 1"}]})
    hidden = json.loads(hide_code_in_file(content.encode(), "application/json"))
    assert hidden == {**typed, "gaps": [{"last_line": 4, "text": "…"}]}
