"""Adapt the failure search to the built-in store."""

from ringscope.analysis.search.profiles.profile import SearchProfile
from ringscope.checking.audit.exemptions.table import STORE_EXEMPTIONS


class StoreProfile(SearchProfile):
    """The failure search's settings for the built-in store.

    The generic fault generator ("swarm") is off by default, because the generators that were
    written for this store test it better.
    """

    unfit_classes = ("swarm",)
    exemptions = STORE_EXEMPTIONS
    reports_late_lists = True
    is_unknown_code = False
    runs_in_any_group = True
