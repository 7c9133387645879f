"""The search profile for the built-in store."""

from ringscope.hunting.profiles.profile import SearchProfile


class StoreProfile(SearchProfile):
    """The search profile for the built-in store.

    The swarm is off by default, because the fault classes in `aimed` test this store better.
    """

    unfit_classes = ("swarm",)
    excuses = (
        "active-fault", "no-member", "silence", "not-promised", "split", "lost-replicas",
        "second-quorum", "all-leaving", "quorum-gap",
    )  # fmt: skip
    is_unknown_code = False
    runs_in_any_group = True
