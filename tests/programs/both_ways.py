"""Uses sockets, threads and asyncio on 127.0.0.1, and prints what happens.

A test runs it as a real process and as a peer.  It talks only to sockets that it has opened itself.
"""

import _thread
import asyncio
import concurrent.futures
import datetime
import errno
import http.client
import http.server
import queue
import select
import selectors
import socket
import sys
import threading

HERE = "127.0.0.1"


def case(function):
    try:
        print(function.__name__, repr(function()))
    except Exception as error:
        number = errno.errorcode.get(getattr(error, "errno", None), "")
        print(function.__name__, type(error).__name__, number)


def udp():
    one = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    one.bind((HERE, 0))
    return one


def listening():
    return socket.create_server((HERE, 0))


def connected():
    with listening() as server:
        return socket.create_connection(server.getsockname()), server.accept()[0]


@case
def datagrams_keep_their_bounds_and_their_sender():
    a, b = udp(), udp()
    for data in (b"one", b"", b"three"):
        a.sendto(data, b.getsockname())
    got = [b.recvfrom(9) for _ in range(3)]
    return [(data, sender == a.getsockname()) for data, sender in got]


@case
def a_long_datagram_is_cut_and_its_rest_is_lost():
    a, b = udp(), udp()
    a.sendto(b"abcdef", b.getsockname())
    a.sendto(b"next", b.getsockname())
    return b.recv(2, socket.MSG_PEEK), b.recv(3), b.recv(9)


@case
def a_connected_socket_takes_only_its_partner():
    a, b, c = udp(), udp(), udp()
    a.connect(b.getsockname())
    c.sendto(b"stranger", a.getsockname())
    b.sendto(b"partner", a.getsockname())
    return a.recv(99), a.send(b"x"), b.recv(9)


@case
def too_large():
    a = udp()
    a.sendto(bytes(70_000), a.getsockname())


@case
def text_is_no_data():
    a = udp()
    a.sendto("text", a.getsockname())


@case
def a_port_is_no_text():
    udp().bind((HERE, "80"))


@case
def no_destination():
    udp().send(b"x")


@case
def a_taken_port():
    with udp() as a:
        socket.socket(socket.AF_INET, socket.SOCK_DGRAM).bind(a.getsockname())


@case
def a_timeout():
    a = udp()
    a.settimeout(0.01)
    a.recv(1)


@case
def nothing_to_read():
    a = udp()
    a.setblocking(False)
    a.recv(1)


@case
def closed():
    (a := udp()).close()
    print(a.fileno())
    a.recv(1)


@case
def a_stream_has_no_bounds():
    a, b = connected()
    a.sendall(b"abc")
    a.sendall(b"def")
    room = bytearray(2)
    return (
        b.recv(4, socket.MSG_WAITALL),
        b.recv_into(room),
        room,
        a.getsockname() == b.getpeername(),
    )


@case
def half_closed():
    a, b = connected()
    a.sendall(b"question\nmore")
    a.shutdown(socket.SHUT_WR)
    asked = b.makefile("rb").readlines()
    b.sendall(b"answer")
    b.close()
    return asked, a.makefile().read(), a.recv(1)


@case
def sending_after_shutdown():
    a, _ = connected()
    a.shutdown(socket.SHUT_WR)
    a.send(b"x")


@case
def closing_with_unread_data_resets():
    a, b = connected()
    a.sendall(b"x")
    select.select([b], [], [])
    b.close()
    a.recv(1)


@case
def refused():
    with socket.socket() as deaf:
        deaf.bind((HERE, 0))
        if sys.platform != "darwin":  # there, a port that is only bound stays silent
            socket.create_connection(deaf.getsockname())


@case
def not_connected():
    socket.socket().recv(1)


@case
def connecting_without_blocking():
    with listening() as server, selectors.DefaultSelector() as selector:
        a = socket.socket()
        a.setblocking(False)
        a.connect_ex(server.getsockname())
        selector.register(a, selectors.EVENT_WRITE)
        [(_, events)] = selector.select()
        return events, a.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR), a.gettimeout()


@case
def selecting():
    a, b = connected()
    before = select.select([b], [b], [], 0)
    a.send(b"x")
    return [*map(len, before)], select.select([a, b], [], [])[0] == [b]


@case
def threads_and_queues():
    jobs, done, local = queue.Queue(1), [], threading.local()
    local.name = "main"

    def work():
        done.extend([hasattr(local, "name"), *iter(jobs.get, None)])

    (thread := threading.Thread(target=work)).start()
    for job in (1, 2, 3, None):
        jobs.put(job)
    thread.join()
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        return done, thread.is_alive(), [*pool.map(abs, [-1, -2])], threading.Event().wait(0.01)


@case
def locks():
    plain, again = threading.Lock(), threading.RLock()
    with plain, again, again:
        print(plain.acquire(blocking=False), plain.acquire(timeout=0.01), plain.locked())
    plain.release()


@case
def a_web_server():
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response_only(200)
            self.end_headers()
            self.wfile.write(self.path.encode() * 5000)

    with http.server.ThreadingHTTPServer((HERE, 0), Handler) as server:
        threading.Thread(target=server.handle_request).start()
        (client := http.client.HTTPConnection(*server.server_address)).request("GET", "/path")
        return len(client.getresponse().read())


@case
def a_shared_port_stays_with_the_socket_that_is_left():
    a, b = (socket.socket(type=socket.SOCK_DGRAM) for _ in "ab")
    for one in (a, b):
        one.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        one.bind((HERE, a.getsockname()[1]))
    b.close()
    udp().sendto(b"x", a.getsockname())
    return a.recv(a.getsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF))


@case
def a_thread_may_have_a_task_and_a_primitive_lock():
    (lock := _thread.allocate_lock()).acquire()
    thread = threading.Thread(target=lock.release)
    thread._task = "mine"
    thread.start()
    return lock.acquire(), thread._task


@case
def a_date_and_the_terminal_have_their_names():
    return datetime.datetime(2020, 1, 2), sys.stdout.name


@case
def streams_of_asyncio():
    async def echo(reader, writer):
        writer.write((await reader.readline()).upper())
        writer.close()

    async def ask():
        async with await asyncio.start_server(echo, HERE, 0) as server:
            reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
            writer.write(b"hello\n")
            answer = await asyncio.wait_for(reader.read(), 60)
            writer.close()
            return answer, await asyncio.to_thread(len, answer)

    return asyncio.run(ask())
