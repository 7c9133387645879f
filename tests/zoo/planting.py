"""Planting a bug: a function gets another code for a while, made from its own text.

Compiled kernels stay as they are.  If one of them is to be wrong, the loops that reach it run
uncompiled, which small groups can afford.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from inspect import getsource
from textwrap import dedent
from types import CodeType, FunctionType
from typing import Any, NamedTuple

import pytest

from ringscope.emulnet import layer_queue
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.peers.store import stabilisation
from ringscope.simulation import member_lists

Function = Callable[..., Any]


class Change(NamedTuple):
    """In the text of ``function``, ``right`` becomes ``wrong``."""

    function: Function
    right: str
    wrong: str

    def code(self) -> CodeType:
        """Return the changed code."""
        function = bare(self.function)
        text = dedent(getsource(function))
        text = text[text.index("def ") :]  # without decorators
        count = text.count(self.right)
        assert count == 1, f"{function.__qualname__} has {count} times {self.right!r}"
        made: dict[str, FunctionType] = {}
        exec(text.replace(self.right, self.wrong), function.__globals__, made)
        return made[function.__name__].__code__


@contextmanager
def planted(*changes: Change) -> Iterator[None]:
    """Make these changes, and take them back in the end."""
    kernels = {bare(edit.function): edit.code() for edit in changes if is_kernel(edit.function)}
    with pytest.MonkeyPatch.context() as patch:
        for edit in changes:
            if not is_kernel(edit.function):
                patch.setattr(bare(edit.function), "__code__", edit.code())
        if kernels:
            plain = partial(uncompiled, codes=kernels)
            patch.setattr(
                member_lists,
                "_ticks",
                lambda name: plain(member_lists.run_ticks, turn=PROTOCOLS[name].turn),
            )
            patch.setattr(member_lists, "LANES", 1)
            for name in ("drop_messages", "delay_messages", "clogged_mask"):
                patch.setattr(layer_queue, name, plain(vars(layer_queue)[name]))
        forget_rings()
        yield
    forget_rings()


def bare(function: Function) -> FunctionType:
    """Return the function under its decorators."""
    for name in ("py_func", "__wrapped__"):
        function = getattr(function, name, function)
    assert isinstance(function, FunctionType)
    return function


def is_kernel(function: Function) -> bool:
    return hasattr(function, "py_func")


def uncompiled(
    function: Function, *, codes: dict[FunctionType, CodeType], **turns: Function
) -> FunctionType:
    """Return a function that calls no compiled ones, with these ``codes`` in place of their own."""
    plain = bare(function)
    names = plain.__globals__ | turns
    code = codes.get(plain, plain.__code__)
    for name in code.co_names:
        if is_kernel(names.get(name)):
            names[name] = uncompiled(names[name], codes=codes)
    return FunctionType(code, names, plain.__name__, plain.__defaults__)


def forget_rings() -> None:
    """Rings are remembered from run to run."""
    member_lists.shared_ring.cache_clear()
    stabilisation.without.cache_clear()
