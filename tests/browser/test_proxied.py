"""Behind a proxy that the server was not told about, the page works or names the option."""

import re
import socket
import threading
from contextlib import closing, contextmanager, suppress
from socketserver import StreamRequestHandler, ThreadingTCPServer

import pytest
from playwright.sync_api import expect
from tests.browser.conftest import Tabs
from tests.browser.workbench import expect_text

PATH = "/proxy/5000"
pytestmark = pytest.mark.slow


@contextmanager
def proxy(address, host=None):
    """Pass requests below `PATH` on to `address`, without that path; the value is the port.

    host: replaces that of the browser, which can reach no name.
    """
    target = address.removeprefix("http://")

    class Forward(StreamRequestHandler):
        def handle(self):
            head = b"".join(iter(lambda: self.rfile.readline() or b"\r\n", b"\r\n")).decode()
            if f" {PATH}/" not in head.partition("\n")[0]:
                return
            head = head.replace(PATH, "", 1).replace("keep-alive", "close")
            if host:
                head = re.sub(r"(?m)^Host: \S+", f"Host: {host}", head)
            with socket.create_connection(target.split(":")) as server, suppress(OSError):
                server.sendall(f"{head}\r\n".encode())
                threading.Thread(target=copy, args=(self.rfile.read1, server), daemon=True).start()
                copy(server.recv, self.connection)
                self.connection.shutdown(socket.SHUT_RDWR)

    def copy(read, to):
        with suppress(OSError, ValueError):
            while data := read(1 << 16):
                to.sendall(data)

    with ThreadingTCPServer(("127.0.0.1", 0), Forward) as listener:
        listener.daemon_threads = True
        threading.Thread(target=listener.serve_forever, daemon=True).start()
        yield listener.server_address[1]
        listener.shutdown()


@pytest.mark.parametrize("host", ["hub.example", "localhost:5000"])
def test_page_behind_an_unknown_proxy_suggests_the_public_url_option(browser, address, host):
    with proxy(address, host) as port:
        public = f"http://127.0.0.1:{port}{PATH}"
        with closing(Tabs(browser, public)) as tabs:
            page = tabs.open("/runs/some")
            expect_text(page, re.compile(f"--public-url {public}$"))
            assert tabs.take_errors() == []


def test_proxy_that_only_adds_a_path_prefix_needs_no_option(browser, address, run_at):
    with (
        proxy(address) as port,
        closing(Tabs(browser, f"http://127.0.0.1:{port}{PATH}")) as tabs,
    ):
        page = tabs.open(run_at(30))
        expect(page.get_by_role("button", name="Scenario: small")).to_be_visible()
        expect(page.get_by_text("--public-url")).to_have_count(0)
