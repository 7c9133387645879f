"""`ringscope new program` guesses the settings of a program from its source."""

import pytest

from ringscope import ScenarioError
from ringscope.peers.programs.guess import guess_class


def guess(folder, files):
    for name, text in files.items():
        (folder / name).write_text(text)
    return {guess.name: eval(guess.value) for guess in guess_class(folder, ".")[1]}


@pytest.mark.parametrize(
    ("text", "guessed"),
    [
        (
            'H = "fa18-g55-{:02d}.cs.example.edu"\nvm = int(sys.argv[1])\n'
            'if input() == "join": s.bind(x)',
            {"command": '"node.py {n}"', "hosts": '"fa18-g55-{n:02}.cs.example.edu"',
             "types": '"join"'},
        ),
        (
            'p.add_argument("--port", required=True)\ns.bind(("localhost", 7001))',
            {"command": '"node.py --port {port}"', "ports": "range(7001, 7006)"},
        ),
        (
            'A = "192.0.2.1", "192.0.2.7", "192.0.2.9"\nmode = sys.argv[2]\n'
            'ip = sys.argv[1]\ns.bind(x)',
            {"command": '"node.py {ip} MODE"', "ips": '["192.0.2.1", "192.0.2.7", "192.0.2.9"]'},
        ),
        (
            '# ip = sys.argv[1] on "old1.example.edu"\nP = ("node1", 5001), ("node2", 5002), '
            '("node3", 5003)\nprint("3. join 4) Leave")\ns.bind(input() == "3", x == "4")',
            {"command": '"node.py"', "hosts": '["node1", "node2", "node3"]', "types": '"3"',
             "leaves": '"4"'},
        ),
        (
            'H = "ip-7-99.aws.internal", "ip-2-5.aws.internal", "ip-3-60.aws.internal"\n'
            'me = socket.gethostname() + ".aws.internal"\nPORT = 8000\n'
            's.bind(getopt.getopt(a, "", ["hostname=", "port=", "introducer=", "help="]))\n'
            'introducer.split(":")',
            {"command": '"node.py --hostname {host} --port 8000 --introducer ip-7-99:8000"',
             "hosts": '["ip-7-99", "ip-2-5", "ip-3-60"]'},
        ),
    ],
)  # fmt: skip
def test_new_program_guesses_command_addresses_and_input_from_the_source(tmp_path, text, guessed):
    (tmp_path / "node.py").write_text(text)
    (tmp_path / "notes.txt").write_text("ssh ec2-54.example.com; see www.w3.org\n" * 9)
    (tmp_path / "client.py").write_text("print('a longer file that serves nothing')\n" * 9)
    assert {guess.name: guess.value for guess in guess_class(tmp_path, ".")[1]} == guessed


@pytest.mark.parametrize(
    ("files", "main"),
    [
        ({"a.py": "s.bind(x)", "b.py": "longer = 'but serves nothing'"}, "a.py"),
        ({"a.py": "import b", "b.py": "import c", "c.py": "s.bind(x)"}, "a.py"),
        ({"a.py": "s.bind(x)", "client.py": "s.bind(longer)"}, "a.py"),
        ({"a.py": "s.bind(SOCK_DGRAM)", "b.py": "s.bind(SOCK_STREAM + 1)"}, "a.py"),
        ({"a.py": "s.bind(x)", "b.py": "s.bind(longer)"}, "b.py"),
        ({"a.py": "s.bind(x); '__main__'", "test.py": "import a"}, "a.py"),
        ({"a.py": "x = = 1", "b.py": "import ringscope; s.bind(x)"}, "a.py"),
    ],
)
def test_the_main_file_serves_is_not_imported_and_is_no_tool(tmp_path, files, main):
    assert guess(tmp_path, files) == {"command": main}


HOSTS = ["a1.cs.edu", "b2.cs.edu", "c3.cs.edu"]


@pytest.mark.parametrize(
    ("text", "name", "value"),
    [
        ("'vm01.cs.edu', 'vm02.cs.edu', 'vm03.cs.edu'", "hosts", "vm{n:02}.cs.edu"),
        ("'pc1.cs.edu', f'vm{n}.cs.edu', 'vm%d.cs.edu'", "hosts", "vm{n}.cs.edu"),
        ("[f'vm{i}.cs.edu' for i in range(1, 3)]", "hosts", ["vm1.cs.edu", "vm2.cs.edu"]),
        (str(HOSTS), "hosts", HOSTS),
        (str(HOSTS[:2]), "hosts", "a{n}.cs.edu"),
        (
            "'10.1.1.253', '8.8.8.8', '0.0.0.0'",
            "ips",
            [f"10.1.1.{n}" for n in (253, 254, *range(1, 9))],
        ),
        (
            str([f"10.1.1.{n}" for n in range(30, 0, -2)]),
            "ips",
            [f"10.1.1.{n}" for n in range(30, 10, -2)],
        ),
        ("'localhost'", "ports", range(5001, 5006)),
        ("'localhost:7000', 'localhost:7002'", "ports", range(7000, 7005)),
        ("'localhost:7000', 'localhost:7002', '127.0.0.1:7004'", "ports", [7000, 7002, 7004]),
        ("'localhost', 'vm1.cs.edu'", "ports", None),
        ("'localhost', '10.1.1.1'", "ports", None),
        ("command == 'join'", "types", None),
        ("print('leave'); input()", "leaves", None),
    ],
)
def test_addresses_and_commands_follow_the_source(tmp_path, text, name, value):
    assert guess(tmp_path, {"a.py": text}).get(name) == value


@pytest.mark.parametrize(
    ("file", "is_read"),
    [("hosts.txt", True), ("list.txt", True), ("notes.txt", False), ("hosts.md", False)],
)
def test_hosts_are_also_taken_from_data_files_that_the_program_may_read(tmp_path, file, is_read):
    assert ("hosts" in guess(tmp_path, {"a.py": "open('list.txt')", file: "vm1.cs.edu"})) == is_read


@pytest.mark.parametrize(
    ("text", "arguments"),
    [
        ("p.add_argument('myId')\np.add_argument('-v')\np.add_argument('x', nargs='?')", "{n}"),
        ("p.add_argument('-a', '--addr', required=True)\np.add_argument('x')", "--addr {ip} X"),
        ("host = sys.argv[2]", "ARGUMENT {host}"),
        ("port = sys.argv[1]", "9000"),
        ("A_PORT = 7000; B_PORT = 8000; C_PORT = 8000; port = sys.argv[1]", "8000"),
        ("seed = sys.argv[1]; seed_port = sys.argv[2]", "vm1 9000"),
        ("'localhost:7000'; seed = sys.argv[1]; seed_port = sys.argv[2]", "127.0.0.1 7000"),
    ],
)
def test_arguments_are_guessed_from_their_names(tmp_path, text, arguments):
    assert guess(tmp_path, {"a.py": text})["command"] == f"a.py {arguments}"


def test_the_class_is_named_after_the_folder_which_needs_a_python_file(tmp_path):
    (folder := tmp_path / "my-mp2").mkdir()
    with pytest.raises(ScenarioError, match="no Python file"):
        guess_class(folder, "x")
    (folder / "a.py").touch()
    lines = guess_class(folder, "x")[0].splitlines()
    assert lines[-3:] == ["class MyMp2(rs.Program):", '    folder = "x"', '    command = "a.py"']
