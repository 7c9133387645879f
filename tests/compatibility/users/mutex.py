import ringscope as rs


class Mutex(rs.Workload):
    """One owner at a time holds the lock."""

    holder = None

    def acquire(self, owner):
        if self.holder is not None:
            self.refuse()
        self.holder = owner

    def release(self, owner):
        if self.holder != owner:
            self.refuse()
        self.holder = None

    def draw(self, random, number):
        return random.choice(["acquire", "release"]), random.choice(["ann", "bob"])
