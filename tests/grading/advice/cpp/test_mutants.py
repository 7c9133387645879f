"""The mutation tool, and its comparison of `grade` with a reference on our own solution."""

import shutil
from dataclasses import asdict
from pathlib import Path

import pytest
from tests.grading.advice.cpp import mutants
from tests.grading.advice.cpp.mutants import Mutant
from tests.grading.advice.cpp.mutation_operators import (
    OPERATORS,
    Mutation,
    list_mutations,
    read_source,
    write_source,
)
from tests.peers.cpp.conftest import SOLUTION, edited

from waiting import PATIENCE

needs_make = pytest.mark.skipif(not shutil.which("make"), reason="needs make")
needs_posix = pytest.mark.posix("C++ and programs with sockets")
HEADER = "#define TFAIL 5 // not 7\nclass MP1Node {\n  Member *member;\n  int size = 3;\n};\n"


def write_solution(folder: Path, code: str) -> Path:
    write_source(folder / "MP1Node.h", HEADER)
    write_source(folder / "MP1Node.cpp", code)
    return folder


def mutate_body(folder: Path, operator: str, body: str) -> list[str]:
    """Return each body that an operator makes of a method's body."""
    start, end = "void MP1Node::loop() {", "}"
    write_solution(folder, code := start + body + end)
    return [
        mutation.apply(code).removeprefix(start).removesuffix(end)
        for mutation in list_mutations(folder, operator)
        if mutation.file == "MP1Node.cpp"
    ]


@pytest.mark.parametrize(
    ("operator", "body", "changed_bodies"),
    [
        ("delete-statement", "if (a) f(); else g();", ["if (a) ; else g();", "if (a) f(); else ;"]),
        (
            "delete-statement",
            "map<int, int> m; Node *n = f(); m = {};",
            ["map<int, int> m; Node *n = f(); ;"],
        ),
        ("delete-statement", "switch (a) { case T::A: break; }", ["switch (a) { case T::A: ; }"]),
        ("delete-statement", 'f(";",\r\n b);', [";\r\n"]),
        ("flip-condition", "while (f(a) || b) g();", ["while (!(f(a) || b)) g();"]),
        ("flip-condition", "for (i = a;i < b; i++) g();", ["for (i = a;!(i < b); i++) g();"]),
        ("flip-condition", "for (auto a : b) for (;;) g();", []),
        ("flip-condition", "if (a) puts(b); else g();", ["if (!(a)) puts(b); else g();"]),
        ("change-constant", "a1 = 0;", ["a1 = 1;"]),
        ("change-constant", "f(8, 0.5);", ["f(4, 0.5);", "f(80, 0.5);", "f(9, 0.5);"]),
        ("free-twice", "if (a) free(a);", ["if (a) { free(a); free(a); }"]),
        ("free-twice", "delete[] a; deleteKey(a);", ["{ delete[] a; delete[] a; } deleteKey(a);"]),
    ],
)
def test_mutation_operator_produces_the_expected_code(
    tmp_path: Path, operator, body, changed_bodies
) -> None:
    assert mutate_body(tmp_path, operator, body) == changed_bodies


@pytest.mark.parametrize("operator", OPERATORS)
def test_operator_skips_comments_strings_and_prints(tmp_path: Path, operator: str) -> None:
    body = """
        // if (a) free(b + 1);
        /* if (a) free(b + 1); */
        string text = "\\" if (a) free(b + 1);";
        #if 1
        if (a > 2) { std::cout << 3; log->LOG(&address, "%d", 4); }
        #endif
        for (int i = 0; i < 6; i++) printf("%d", 5);
    """
    assert mutate_body(tmp_path, operator, body) == []


def test_constants_of_the_header_are_changed(tmp_path: Path) -> None:
    mutations = list_mutations(write_solution(tmp_path, ""), "change-constant")
    assert [mutation.describe() for mutation in mutations] == [
        f"MP1Node.h:1: change-constant: `5` -> `{value}`" for value in (2, 50, 6)
    ]


def test_pointer_field_is_deleted_at_shutdown(tmp_path: Path) -> None:
    code = "MP1Node::~MP1Node() {}\nint MP1Node::finishUpThisNode() { f(); return 0; }"
    mutations = list_mutations(write_solution(tmp_path, code), "free-twice")
    assert [mutation.apply(code) for mutation in mutations] == [
        code.replace("{}", "{delete member; }"),
        code.replace("return", "delete member; return"),
    ]


def test_seed_decides_the_order_of_mutations() -> None:
    first, again, other = (
        mutants.shuffle_mutations(SOLUTION, "flip-condition", seed) for seed in (1, 1, 2)
    )
    assert first == again != other


def save_mutation(mutant: Mutant, _base: Path, mutation: Mutation) -> bool:
    """Replace `create_mutant` where no program is needed; changes of MP2 "do not compile"."""
    if mutation.file.startswith("MP2"):
        return False
    shutil.copytree(SOLUTION, mutant.folder)
    mutant.program.parent.mkdir(parents=True)
    mutant.save_result("mutation", asdict(mutation))
    return True


def test_generation_balances_operators_and_resumes(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(mutants, "create_mutant", save_mutation)

    def generate(out: str, count: int) -> list[Mutation]:
        return [new.mutation for new in mutants.generate(tmp_path / out, [SOLUTION], count, seed=1)]

    mutations = generate("whole", 5)
    assert [mutation.operator for mutation in mutations] == [*OPERATORS, "delete-statement"]
    assert len(set(mutations)) == 5
    assert generate("resumed", 2) + generate("resumed", 5) == mutations


@pytest.mark.parametrize(
    ("exit_code", "totals", "heading"),
    [
        (0, [0, 90, 0, 90, 74], "False passes"),
        (1, [90, 90, 0, 90, 74], "Failed only by grade"),
        (2, [0, 0, 0], "Exit codes other than 0 and 1"),
    ],
)
def test_report_lists_disagreements(tmp_path: Path, capsys, exit_code, totals, heading) -> None:
    mutant = Mutant(tmp_path, "first")
    save_mutation(mutant, SOLUTION, Mutation("change-constant", "MP1Node.cpp", 3, 0, "20", "10"))
    mutant.save_result("reference", {"runs": [{"total": total} for total in totals]})
    mutant.save_result("grade", {"exit_code": exit_code})
    assert mutants.main(["report", str(tmp_path)]) == (heading == "False passes")
    report = capsys.readouterr().out
    assert f"{heading}: 1\n  first: MP1Node.cpp:3: change-constant: `20` -> `10`" in report
    assert f"reference {totals}" in report


@pytest.fixture(scope="module")
def workspace(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """An output folder that also holds our solutions `mp1` and `mp2`, with a framework."""
    out = tmp_path_factory.mktemp("mutants")
    # Without this `return`, the program would always crash with clang, and with g++ from 13 on.
    store = edited(out / "mp2", "MP1Node.h", "ThisNode() {}", "ThisNode() { return 0; }")
    shutil.copytree(SOLUTION.with_name("own"), store, dirs_exist_ok=True)
    shutil.copytree(store, out / "mp1", ignore=shutil.ignore_patterns("MP2*"))
    edited(out / "mp1", "Makefile", " MP2Node.o", "")
    return out


def get_mutation(base: Path, operator: str, change: str) -> Mutation:
    """Return the only mutation whose description contains `change`."""
    [mutation] = (found for found in list_mutations(base, operator) if change in found.describe())
    return mutation


#: The assignment, the operator, a part of the description, and whether the course gives all points.
#: The result of each mutant is the same with nearly every seed.
MUTANTS = [
    ("mp1", "delete-statement", "logNodeRemove", False),
    ("mp1", "change-constant", "3: change-constant: `20` -> `200`", True),
    ("mp1", "free-twice", "free(gossip)", False),
    # The script for MP1 ignores a crash after the last tick, but that for MP2 gives no points.
    ("mp1", "free-twice", "delete member", True),
    ("mp2", "free-twice", "delete member", False),
    ("mp2", "flip-condition", "`id == REPAIR`", False),
]


@pytest.mark.slow
@pytest.mark.release
@needs_posix
@needs_make
@pytest.mark.parametrize(("assignment", "operator", "change", "is_correct"), MUTANTS)
def test_grade_agrees_with_the_reference_on_a_mutant(
    workspace: Path, assignment: str, operator: str, change: str, is_correct: bool
) -> None:
    base = workspace / assignment
    mutant = Mutant(workspace, f"mutant-{len(mutants.list_mutants(workspace))}")
    assert mutants.create_mutant(mutant, base, get_mutation(base, operator, change))
    mutants.run_reference(mutant, seconds=PATIENCE)
    assert mutants.is_failed_by_reference(mutant) != is_correct, mutants.list_totals(mutant)

    mutants.run_grade(mutant)
    report, has_false_pass = mutants.build_report([mutant])
    assert not has_false_pass, report
    graded = mutant.find_result("grade")
    assert graded["exit_code"] == (0 if is_correct else 1), graded


@pytest.mark.release
@pytest.mark.slow
@needs_posix
@needs_make
@pytest.mark.parametrize(("old", "new"), [("TREMOVE = 20", "TREMOVE = ?"), ("harm", "HARM")])
def test_mutant_without_a_new_program_is_left_out(workspace: Path, old: str, new: str) -> None:
    offset = read_source(workspace / "mp1/MP1Node.cpp").index(old)
    mutation = Mutation("change-constant", "MP1Node.cpp", 1, offset, old, new)
    mutant = Mutant(workspace, "left-out")
    assert not mutants.create_mutant(mutant, workspace / "mp1", mutation)
    assert not mutant.folder.exists()


@pytest.mark.release
@pytest.mark.slow
@needs_posix
def test_endless_program_gets_no_points_from_a_script(tmp_path: Path) -> None:
    mutant = Mutant(tmp_path, "endless")
    save_mutation(mutant, SOLUTION, Mutation("delete-statement", "MP1Node.cpp", 1, 0, "", ""))
    mutant.program.write_text("#!/bin/sh\nwhile :; do :; done\n")
    mutant.program.chmod(0o755)
    script = tmp_path / "script.sh"
    script.write_text("make clean && make || exit\n./Application\necho Final grade 90\n")
    mutants.run_reference(mutant, script, seconds=1)
    assert mutants.list_totals(mutant) == [0, 0, 0]
