"""A lock service of two files.  A message that arrives twice breaks it."""

from mutex import Mutex

import ringscope as rs


class Lock(rs.Node):
    workload = Mutex
    holder = None

    def acquire(self, client, owner):
        self.send(1, "swap", client=client, old=None, new=owner)

    def release(self, client, owner):
        self.send(1, "swap", client=client, old=owner, new=None)

    def on_swap(self, sender, client, old, new):
        if ok := self.holder == old:
            self.holder = new
        self.send(sender, "answer", client=client, ok=ok)

    def on_answer(self, sender, client, ok):
        self.reply(client) if ok else self.refuse(client)
