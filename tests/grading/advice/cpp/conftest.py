"""These tests use the C++ solutions and fixtures of the tests of C++ peers."""

from tests.peers.cpp.conftest import compiler, faulty, forget_runaways

__all__ = ["compiler", "faulty", "forget_runaways"]
