"""Uses sockets, threads and asyncio on 127.0.0.1, and prints what happens.

A test runs it as a real process and as a peer.  It talks only to sockets that it has opened itself.
"""

import _thread
import asyncio
import concurrent.futures
import contextlib
import datetime
import errno
import http.client
import http.server
import multiprocessing
import os
import pickle
import queue
import select
import selectors
import signal
import socket
import struct
import sys
import threading
import time

HERE = "127.0.0.1"


def case(function):
    try:
        print(function.__name__, repr(function()))
    except Exception as error:
        number = errno.errorcode.get(getattr(error, "errno", None), "")
        print(function.__name__, type(error).__name__, number)


def on_linux(function):
    """The virtual system follows Linux, so nothing else can vouch for these cases."""
    if sys.platform == "linux":
        case(function)


def outcome(function, *arguments):
    try:
        return function(*arguments)
    except Exception as error:
        return errno.errorcode.get(getattr(error, "errno", None), type(error).__name__)


def polled(sock):
    """Wait until something has come, and return all events."""
    select.select([sock], [], [])
    (poll := select.poll()).register(sock)
    return poll.poll()[0][1]


def closed_port():
    """Return a socket that keeps its port from other processes, and takes no datagram there."""
    (sock := udp()).connect(sock.getsockname())
    return sock


def udp():
    sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    sock.bind((HERE, 0))
    return sock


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
    buffer = bytearray(2)
    return (
        b.recv(4, socket.MSG_WAITALL),
        b.recv_into(buffer),
        buffer,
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
    for sock in (a, b):
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        sock.bind((HERE, a.getsockname()[1]))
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


@on_linux
def a_closed_port_refuses_only_a_connected_socket_and_only_once():
    a, b, deaf = udp(), udp(), closed_port()
    b.sendto(b"x", deaf.getsockname())
    a.connect(deaf.getsockname())
    a.send(b"x")
    seen = [polled(a), outcome(a.recv, 1), outcome(a.recv, 1, socket.MSG_DONTWAIT), a.send(b"x")]
    return seen, polled(a), outcome(a.send, b"x"), outcome(b.recv, 1, socket.MSG_DONTWAIT)


@case
def the_timeout_of_the_system():
    a, server = udp(), listening()
    for sock in (a, server):
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 1000))
    return outcome(a.recv, 1), sys.platform == "linux" and outcome(server.accept)


@on_linux
def options_are_checked_and_read_back():
    sock, level, tcp = udp(), socket.SOL_SOCKET, socket.IPPROTO_TCP
    given = {"SO_REUSEADDR": 7, "SO_KEEPALIVE": True, "SO_RCVBUF": 4096, "SO_BROADCAST": bytes(4)}
    given |= {"SO_LINGER": struct.pack("ii", 1, 5), "SO_RCVTIMEO": 5, "SO_TYPE": 1}
    given |= {"SO_REUSEPORT": "1", "SO_RCVLOWAT": 1}
    for name, value in given.items():
        done = outcome(sock.setsockopt, level, number := getattr(socket, name), value)
        print(name, done, sock.getsockopt(level, number), sock.getsockopt(level, number, 8))
    return (
        outcome(sock.setsockopt, tcp, socket.TCP_NODELAY, 1),
        outcome(socket.socket().setsockopt, tcp, socket.TCP_KEEPIDLE, 0),
        [each.getsockopt(level, socket.SO_ACCEPTCONN) for each in (sock, listening())],
    )


@case
def a_connection_has_the_options_of_its_listener():
    with listening() as server:
        server.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        with socket.create_connection(server.getsockname()):
            return bool(server.accept()[0].getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE))


@on_linux
def a_small_buffer_loses_datagrams():
    a, b = udp(), udp()
    b.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1)
    for _ in range(20):
        a.sendto(b"x", b.getsockname())
    got = [b.recv(1), *(outcome(b.recv, 1, socket.MSG_DONTWAIT) for _ in range(19))]
    return got.count(b"x") < 10


@on_linux
def closing_without_lingering_resets():
    for seconds in (0, 5):
        a, b = connected()
        a.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, seconds))
        a.close()
        print(polled(b), outcome(b.recv, 1), b.recv(1))


@on_linux
def a_timeout_of_python_overrides_the_flags():
    a, b = connected()
    a.send(b"ab")
    b.settimeout(60)
    first = b.recv(9, socket.MSG_WAITALL)
    b.settimeout(0.01)
    return first, outcome(b.recv, 1, socket.MSG_DONTWAIT)


@case
def sizes_are_checked():
    _, b = connected()
    buffer = bytearray(2)
    return b.recv(0), outcome(b.recv, -1), outcome(lambda: b.recv_into(buffer, nbytes=3))


@case
def a_stream_that_nobody_reads_fills_up():
    a, _ = connected()
    a.setblocking(False)
    return "EAGAIN" in (outcome(a.send, bytes(2**20)) for _ in range(500))


@on_linux
def pairs():
    for kind in (socket.SOCK_DGRAM, socket.SOCK_STREAM):
        a, b = socket.socketpair(type=kind)
        a.send(b"a"), a.send(b"b")
        print(a.family, a.type, repr(a.getsockname()), b.recvfrom(9))
        outcome(b.recv, 9, socket.MSG_DONTWAIT), b.close()
        print(outcome(a.send, b"c"))
    return outcome(socket.socketpair, socket.AF_INET)


@on_linux
def a_socket_connects_only_once():
    with listening() as server, socket.socket() as deaf:
        deaf.bind((HERE, 0))
        for target in (server, deaf):
            (sock := socket.socket()).setblocking(False)
            sock.connect_ex(target.getsockname())
            select.select([], [sock], [])
            print(outcome(sock.connect, target.getsockname()))
        a, b = connected()
        a.send(b"x"), polled(b), b.close(), outcome(a.recv, 1)
        return outcome(a.connect, server.getsockname()), outcome(a.listen)


@on_linux
def a_full_backlog_lets_a_client_wait():
    server = socket.create_server((HERE, 0), backlog=0)
    with server, socket.create_connection(server.getsockname()):
        select.select([server], [], [])
        socket.create_connection(server.getsockname(), 0.01)


@on_linux
def only_one_of_the_sockets_that_share_a_port_listens():
    a, b = socket.socket(), socket.socket()
    for sock in (a, b):
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        sock.bind((HERE, a.getsockname()[1]))
    a.listen()
    return outcome(b.listen), socket.socket().connect_ex(a.getsockname())


@on_linux
def the_end_that_closes_first_keeps_its_port():
    with socket.socket() as server:
        server.bind((HERE, 0)), server.listen()
        a, b = socket.create_connection(address := server.getsockname()), server.accept()[0]
    b.shutdown(socket.SHUT_WR), a.recv(1), a.close(), b.recv(1)
    finished = outcome(b.shutdown, socket.SHUT_RDWR)
    b.close()
    return finished, outcome(socket.socket().bind, address)


@on_linux
def a_small_buffer_takes_part_of_a_send():
    a, _ = connected()
    a.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4096)
    a.settimeout(60)
    return a.send(bytes(10**6)) < 10**6


@case
def a_subclass_sees_only_the_programs_calls():
    class Counting(socket.socket):
        sendto = recvfrom = None

    sock = Counting(type=socket.SOCK_DGRAM)
    sock.bind((HERE, 0)), sock.connect(sock.getsockname())
    return sock.send(b"x"), sock.recv(1)


@on_linux
def kinds_of_sockets():
    quick = socket.socket(type=socket.SOCK_DGRAM | socket.SOCK_NONBLOCK, proto=socket.IPPROTO_UDP)
    wrong = outcome(socket.socket, socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_UDP)
    return quick.type, quick.proto, quick.gettimeout(), wrong, outcome(quick.accept)


@on_linux
def numeric_addresses():
    numeric = socket.NI_NUMERICHOST | socket.NI_NUMERICSERV
    return (
        socket.getaddrinfo("127.1", "80", socket.AF_INET, proto=socket.IPPROTO_UDP),
        outcome(socket.getaddrinfo, "localhost", 80, 0, 0, 0, socket.AI_NUMERICHOST),
        socket.getnameinfo((HERE, 80), numeric),
    )


@case
def selecting_is_checked():
    fd = (sock := udp()).fileno()
    early = outcome(select.select, [], [], [], -1), outcome(select.poll().modify, sock, 1)
    sock.close()
    return early, outcome(select.select, [fd], [], [], 0), outcome(select.select, [], [], ["x"], 0)


@case
def dates_are_of_the_real_classes():
    now, cls = datetime.datetime.now(), datetime.datetime
    return (
        {type(date) for date in (now, cls.min, cls.max, pickle.loads(pickle.dumps(now)))},
        abs(now.timestamp() - time.time()) < 600,
        abs(datetime.date.today() - now.date()).days < 2,
    )


@case
def sleeping_takes_no_processor_time():
    before = time.process_time()
    time.sleep(0.05)
    return time.process_time() - before < 0.049


@case
def handlers_of_signals_are_kept():
    signal.signal(signal.SIGTERM, print)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        elsewhere = pool.submit(outcome, signal.signal, signal.SIGTERM, print).result()
    before = signal.signal(signal.SIGTERM, signal.SIG_DFL)
    return before, elsewhere, outcome(signal.signal, signal.SIGKILL, print), signal.alarm(0)


@case
def threads_wait_for_pipes_and_for_the_locks_of_processes():
    (there, here), event, idents = os.pipe(), multiprocessing.get_context("fork").Event(), set()

    def work():
        idents.add(_thread.get_ident())
        event.wait()
        os.write(here, b"x")

    threading.Thread(target=work).start()
    threading.Timer(0.01, event.set).start()
    return os.read(there, 1), _thread.get_ident() in idents, outcome(threading.Lock().acquire, 0, 1)


@case
def a_missing_attribute_may_be_done_without():
    with contextlib.suppress(AttributeError):
        select.epoll().close()
    try:
        return bool(select.kqueue)
    except AttributeError:
        return True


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
