"""Subset sums agree with trying every choice."""

from collections import Counter
from itertools import product
from random import Random

import pytest

from ringscope.workloads.sums import is_sum_of_some


@pytest.mark.parametrize("scale", [1, 10**9])
def test_it_agrees_with_trying_every_choice(scale):
    for seed in range(30):
        amounts = Random(seed).choices([0, 3, 3, 3, 7, 20], k=7)
        sums = {sum(choice) for choice in product(*((0, one) for one in amounts))}
        counted = Counter(one * scale for one in amounts)
        found = {one for one in range(-1, sum(amounts) + 2) if is_sum_of_some(one * scale, counted)}
        assert found == sums
