"""A member of a group that gossips heartbeats over UDP.  Start it on each of the HOSTS.

This is an ordinary program that does not use Ringscope. It has one bug, which the tutorial finds.
"""

import json
import random
import socket
import threading
import time

HOSTS = [f"vm{n:02}.example.org" for n in range(1, 6)]
PORT = 7000
PERIOD, TIMEOUT = 0.3, 3.0  # seconds


class Member:
    def __init__(self):
        self.name = socket.gethostname()
        self.members = {}  # For each host: its last heartbeat, the arrival time, and its status.
        self.lock = threading.Lock()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("", PORT))

    def gossip(self):
        others = [host for host in HOSTS if host != self.name]
        while True:
            with self.lock:
                self.hear(self.name, time.time())
                alive = [host for host, one in self.members.items() if one["status"] == "alive"]
                beats = {host: self.members[host]["beat"] for host in alive}
            for host in random.sample(others, 2):
                self.send(host, {"type": "gossip", "beats": beats})
            time.sleep(PERIOD)

    def send(self, host, message):
        self.socket.sendto(json.dumps(message).encode(), (host, PORT))

    def listen(self):
        while True:
            message = json.loads(self.socket.recv(4096))
            with self.lock:
                for host, beat in message["beats"].items():
                    self.hear(host, beat)

    def hear(self, host, beat):
        known = self.members.get(host)
        if known is None or (known["status"] == "alive" and beat > known["beat"]):
            self.members[host] = {"beat": beat, "at": time.monotonic(), "status": "alive"}

    def watch(self):
        while True:
            with self.lock:
                for host, one in self.members.items():
                    is_silent = time.monotonic() - one["at"] > TIMEOUT
                    if is_silent and one["status"] == "alive" and host != self.name:
                        one["status"] = "failed"
                        print(host, "has failed")
            time.sleep(PERIOD)


def main():
    member = Member()
    for work in (member.gossip, member.listen, member.watch):
        threading.Thread(target=work, daemon=True).start()
    while input("> ") != "leave":
        with member.lock:
            print({host: one["status"] for host, one in member.members.items()})


if __name__ == "__main__":
    main()
