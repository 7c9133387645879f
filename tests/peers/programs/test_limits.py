"""What the virtual system does not model ends the run, unless the program does without."""

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.cli import main

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("call", "limit"),
    [
        ("socket.socketpair()[0].send(b'!', socket.MSG_OOB)", "use the flag MSG_OOB"),
        ("socket.socket().sendmsg([])", "cannot use sendmsg"),
        ("one = socket.socket(); os.write(one.fileno(), b'x')", "call os.write on a socket"),
        ("__import__('pty').fork()", "start a process"),
    ],
)
def test_an_unsupported_call_is_reported_even_if_the_program_catches_everything(write, call, limit):
    file = write(f"try: {call}\nexcept BaseException: pass\ninput()", peers=2)
    with pytest.raises(rs.ScenarioError, match=f"main.py:2: a peer .*{limit}.* limit of Ringscope"):
        _ = rs.run(file).history


@pytest.mark.parametrize(
    "program",
    [
        "with __import__('contextlib').suppress(Exception): select.epoll()\ninput()",
        "async def work(): select.epoll()\n"
        "async def main(): task = asyncio.create_task(work()); await asyncio.sleep(99)\n"
        "asyncio.run(main())",
    ],
)
def test_use_of_epoll_is_reported_inside_suppress_a_task_or_an_import(write, program):
    with pytest.raises(rs.ScenarioError, match=r"main.py:2: a peer cannot use epoll"):
        _ = rs.run(write(program, "member_list = 'members'", peers=2)).history


#: Only a peer that starts again meets the limit, so the trial does not.
LATE = """
    try:
        os.path.exists("before") and time.clock_gettime(99)
    except OSError:
        pass
    open("before", "w").close()
    input()
"""


@pytest.mark.parametrize(
    "command",
    [
        "run late.conf --node mine.py --properties",
        "sweep late.conf --node mine.py --seeds 1-2 --measure messages",
        "hunt mine.py --schedules 40 --jobs 1",
    ],
)
def test_an_unsupported_call_reached_only_after_a_fault_gives_no_verdict(
    write, monkeypatch, command
):
    settings = "uses_disk, workload = True, 'g-set'\ndef read(self): return []"
    monkeypatch.chdir((file := write(LATE, settings, peers=3)).parent)
    file.with_name("late.conf").write_text("MAX_NNB: 3\nAT 20 FAIL 1\nAT 30 RESTART 1 KEEP")
    result = CliRunner().invoke(main, command.split())
    assert result.exit_code == 2, result.output
    assert "main.py:3: a peer cannot read the clock 99" in " ".join(result.output.split())


@pytest.mark.parametrize(
    "probe",
    [
        "try: select.epoll()\nexcept Exception: pass",
        "try: socket.socket(socket.AF_INET6)\nexcept OSError: time.sleep(1)",
        "keyboard = open(0, closefd=False)",
        "socket.if_nameindex()",
    ],
)
def test_program_that_works_despite_an_unsupported_call_passes(write, probe):
    greeting = "socket.socket(type=socket.SOCK_DGRAM).sendto(b'hi', ('vm1', 7))"
    assert rs.run(write(f"{probe}\n{greeting}\ninput()", peers=2)).properties.kept.all()


@pytest.mark.parametrize("command", ["run mine.py", "hunt mine.py --schedules 2 --jobs 1"])
def test_program_that_only_swallows_an_unsupported_call_gets_no_verdict(
    write, monkeypatch, command
):
    file = write("try: socket.socket().sendmsg([])\nexcept Exception: input()", peers=2)
    monkeypatch.chdir(file.parent)
    done = CliRunner().invoke(main, command)
    assert (done.exit_code, "a peer cannot use sendmsg" in " ".join(done.output.split())) == (
        2,
        True,
    )
