"""An ordinary program: it calls all hosts twice a second, and forgets those that are silent."""

import socket
import threading
import time

HOSTS = [f"vm{n}" for n in range(1, 6)]
members = {}
udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
udp.bind(("", 7000))


def listen():
    while True:
        members[udp.recv(100).decode().split()[1]] = time.monotonic()


threading.Thread(target=listen, daemon=True).start()
while True:
    for host in HOSTS:
        udp.sendto(f"here {socket.gethostname()}".encode(), (host, 7000))
    for host, heard in [*members.items()]:
        if time.monotonic() - heard > 2:
            del members[host]
    time.sleep(0.5)
