"""An entry in `ALIASES` lets a program call, set and override an old name."""

from types import SimpleNamespace
from unittest.mock import patch

import pytest

from ringscope.compat.aliases import add_aliases


@pytest.fixture
def base():
    class Base:
        def __init__(self, size=0):
            self.size = size

        def new(self, text):
            return [text]

    aliases = {"old": "new", "old(word)": "text", "room": "size", "__init__(room)": "size"}
    add_aliases(SimpleNamespace(Base=Base), {f"Base.{old}": new for old, new in aliases.items()})
    return Base


def test_old_attribute_is_read_set_and_deleted(base):
    instance = base(room=1)
    instance.room += 1
    assert vars(instance) == {"size": 2}
    del instance.room
    assert not hasattr(instance, "room")


def test_old_and_new_keyword_together_are_an_error(base):
    with pytest.raises(TypeError):
        base(room=1, size=2)


def test_overrides_of_either_name_each_run_once(base):
    class Old(base):
        def old(self, word):
            return [*super().old(word=word), "old"]

    class New(Old):
        def new(self, text):
            return [*super().new(text), "new"]

    class Mixin:
        def old(self, word):
            return [*super().old(word), "mixin"]

    class Mixed(Mixin, New):
        pass

    assert Mixed().new("a") == Mixed().old(word="a") == ["a", "old", "new", "mixin"]
    assert base.old(Mixed(), "a") == ["a"]


def test_class_for_two_releases_keeps_both_definitions(base):
    class Both(base):
        def old(self, word):
            return ["both"]

        def new(self, text):
            return self.old(text)

    class Child(Both):
        pass

    assert Both().new("a") == Child().new("a") == ["both"]


def test_patching_the_old_method_of_an_object_reaches_callers_of_the_new_one(base):
    instance = base()
    with patch.object(instance, "old", return_value="patched"):
        assert instance.new("a") == "patched"
    assert instance.new("a") == ["a"]


def test_renamed_function_is_wrapped_only_under_its_old_name():
    def new(text):
        return [text]

    module = SimpleNamespace(new=new)
    add_aliases(module, {"old": "new", "old(word)": "text"})
    assert module.old(word="a") == module.old(text="a") == ["a"]
    assert module.new is new
