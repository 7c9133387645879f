"""Likely memory errors are found in the text, each with an edit that removes it."""

import pytest

from ringscope.peers.cpp.location import CodeLocation
from ringscope.peers.cpp.memory_repairs import (
    apply_repairs,
    find_oversized_copies,
    find_removal_of_free,
    find_success_reads,
)


def in_function(code):
    return f"void A::run() {{{code}}}"


FIELDS = "struct S { int count; long beat; short mixed; }; struct T { long mixed; };"


@pytest.mark.parametrize(
    ("code", "does"),
    [
        ("memcpy(to, &s->count, sizeof(long));", "reads 8 bytes from `s->count`, which has only 4"),
        ("memmove(&s.count, from, 5);", "writes 5 bytes to `s.count`, which has only 4"),
        ("memcpy(&count, &count, sizeof(s.beat));", "writes 8 bytes to `count`, which has only 4"),
        ("short beat; memcpy(to, &beat, 4);", "reads 4 bytes from `beat`, which has only 2"),
        ("short beat; memcpy(to, &s.beat, 4);", None),
        ("memcpy(to, &s.count, 4);", None),
        ("memcpy(to, &s.count, 9);", None),
        ("memcpy(to, &s.count, length);", None),
        ("memcpy(to, &s.mixed, 8);", None),
        ("memcpy(to, &s.count, sizeof(s.mixed));", None),
        ("memcpy(to, &s.count);", None),
    ],
)
def test_a_copy_is_oversized_if_it_certainly_exceeds_an_integer(code, does):
    copies = find_oversized_copies({"A.cpp": in_function(code), "A.h": FIELDS}, ["A.cpp"])
    assert [copy[:2] for copy in copies] == ([(("A.cpp", 1, "run"), does)] if does else [])


def test_repaired_copies_touch_only_their_variables():
    texts = {"A.cpp": in_function("int n; p = memcpy(&n, b, 8) + 1; std::memcpy(b, &n, 8);")}
    repairs = [copy.repair for copy in find_oversized_copies(texts, texts)]
    widened = "&static_cast<const long long &>(n + 0LL)"
    assert apply_repairs({**texts, "B.cpp": ""}, repairs) == {
        "A.cpp": in_function(f"int n; p = memcpy(&n, b, sizeof(n)) + 1; memcpy(b, {widened}, 8);")
    }


def test_only_a_free_at_the_given_line_is_removed():
    texts = {"A.cpp": in_function("free(a);\nif (b) delete b;\nfreeze(c);")}
    repair = find_removal_of_free(texts, CodeLocation("A.cpp", 2, "run"))
    assert apply_repairs(texts, [repair]) == {"A.cpp": texts["A.cpp"].replace("delete b", "")}
    assert find_removal_of_free(texts, CodeLocation("A.cpp", 3, "run")) is None


@pytest.mark.parametrize(
    ("text", "is_for_read_reply"),
    [
        ("void f(Message m) { g(m.success); }", [False]),
        ("void onRead(Message *m) { g(m->success); }", [True]),
        ("void f(Message m) { if (m.type == READREPLY) g(m.success); }", [True]),
        ("void f(Message m) { switch (t) { case READREPLY: g(m.success); } }", [True]),
        ("void f(Message m) { g(READREPLY); g(m.success); }", [False]),
        ("void f(Message m) { m.success = true; }", []),
        ("void f(Result r, Message m) { g(r.success, m.success); }", [False]),
    ],
)
def test_reads_of_success_know_whether_they_handle_a_read_reply(text, is_for_read_reply):
    reads = find_success_reads({"A.cpp": text}, ["A.cpp"])
    assert [read.is_for_read_reply for read in reads] == is_for_read_reply


def test_a_repaired_read_reply_succeeds_if_it_has_a_value():
    texts = {"A.cpp": "void f(Message m) {\ng(1,\nm.success,\n2); }"}
    [read] = find_success_reads(texts, texts)
    value = "(m.type == READREPLY ? !m.value.empty() : m.success)"
    assert read.location == ("A.cpp", 3, "f")
    assert apply_repairs(texts, [read.repair])["A.cpp"] == texts["A.cpp"].replace(
        "m.success", value
    )
