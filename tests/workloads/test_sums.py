"""Subset sums agree with trying every choice."""

from collections import Counter
from itertools import product
from random import Random

import pytest

from ringscope.workloads.convergent import is_sum_of_some


@pytest.mark.parametrize("scale", [1, 10**9])
def test_subset_sum_agrees_with_trying_every_subset(scale):
    for seed in range(30):
        amounts = Random(seed).choices([0, 3, 3, 3, 7, 20], k=7)
        sums = {sum(choice) for choice in product(*((0, amount) for amount in amounts))}
        counted = Counter(amount * scale for amount in amounts)
        found = {
            total for total in range(-1, sum(amounts) + 2) if is_sum_of_some(total * scale, counted)
        }
        assert found == sums
