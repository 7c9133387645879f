"""Decide with which options an autograder runs `grade-program`, and package it."""

from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import NamedTuple

from ringscope.checking.course.official import Assignment
from ringscope.grading.autograder import PLATFORMS, autograder_zip
from ringscope.grading.books.command_options import CommandOptions, list_assignments
from ringscope.grading.submissions.programs.discovery import read_skeleton
from ringscope.grading.submissions.programs.own_test_trial import (
    check_tests_fit,
    list_test_warnings,
)
from ringscope.grading.submissions.programs.script_edition import find_script_edition
from ringscope.grading.submissions.programs.staff_mp1 import read_staff_mp1


class AutograderPackage(NamedTuple):
    """An autograder for a grading platform.

    Attributes:
        content: The zip file.
        kinds: The assignments that it is for. If there are none, it accepts both.
        warnings: Sentences for staff about their tests, such as one that the built-in store fails.
    """

    content: bytes
    kinds: list[Assignment]
    has_staff_mp1: bool
    warnings: Sequence[str] = ()


def make_autograder(
    platform: str, command: CommandOptions, given: Collection[str]
) -> AutograderPackage:
    """Package an autograder. `given` are the names of the options that the user typed.

    Unless they are given, the skeleton determines the edition, and the platform the time limit.
    """
    target = PLATFORMS[platform]
    skeleton = read_skeleton(command.skeleton)
    if "edition" not in given:
        command = replace(command, edition=find_script_edition(skeleton) or command.edition)
    options = command.make_batch_options()
    kinds = list_assignments(command.kind, command.skeleton)
    check_tests_fit(options, kinds or ["mp1", "mp2"], accepts_cpp=command.language != "python")
    if "seconds" not in given:
        command = replace(command, seconds=target.time_per_run(options, kinds or ["mp1", "mp2"]))
    arguments = [
        f"--count={command.count}",
        # The platform runs each submission in a container of its own.
        "--disposable-machine",
        f"--edition={command.edition}",
        f"--kind={command.kind}",
        f"--language={command.language}",
        f"--memory={command.memory}",
        f"--output={command.output}",
        f"--processes={command.processes}",
        f"--runs={command.runs}",
        f"--seed={command.seed}",
        f"--time={command.seconds}",
    ]
    staff_mp1 = read_staff_mp1(command.staff_mp1)
    content = autograder_zip(target, arguments, skeleton, options.tests, staff_mp1)
    return AutograderPackage(
        content, kinds, has_staff_mp1=bool(staff_mp1), warnings=list_test_warnings(options)
    )
