"""The failure search in the built-in store."""

from ringscope.hunting.profiles.profile import SearchProfile


class StoreProfile(SearchProfile):
    """The classes of `aimed` know the store better than the swarm does."""

    unfit_classes = ("swarm",)
    excuses = (
        "active-fault", "no-member", "silence", "not-promised", "split", "lost-replicas",
        "second-quorum", "all-leaving", "quorum-gap",
    )  # fmt: skip
    is_unknown_code = False
    runs_in_any_group = True
