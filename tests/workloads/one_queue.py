"""The manual's `Queue` on one server. Most of the time of its search goes into the checker."""

import ringscope as rs


class Queue(rs.Workload):
    """Items come out in the order in which they went in."""

    def start(self):
        self.items = []

    def enqueue(self, item):
        self.items.append(item)

    def dequeue(self):
        if not self.items:
            self.refuse()
        return self.items.pop(0)


class OneServer(rs.Node):
    """Peer 1 keeps the only queue. The others pass requests on to it."""

    workload = Queue
    assumes = rs.Assumptions(duplication=False, crashes=0)

    def start(self):
        self.items = []

    def enqueue(self, client, item):
        self.send(1, "enqueue", client=client, item=item)

    def dequeue(self, client):
        self.send(1, "dequeue", client=client)

    def on_enqueue(self, sender, client, item):
        self.items.append(item)
        self.send(sender, "done", client=client, ok=True, item=None)

    def on_dequeue(self, sender, client):
        ok = bool(self.items)
        self.send(sender, "done", client=client, ok=ok, item=self.items.pop(0) if ok else None)

    def on_done(self, sender, client, ok, item):
        self.reply(client, item) if ok else self.refuse(client)
