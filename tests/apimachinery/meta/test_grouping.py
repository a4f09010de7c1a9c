"""Grouping items, and interleaving the groups."""

from itertools import count, islice

from crdkit.apimachinery.meta.grouping import grouped, interleaved


def test_groups_and_their_items_keep_their_order() -> None:
    assert list(grouped(["bb", "c", "aa"], len).items()) == [(2, ["bb", "aa"]), (1, ["c"])]


def test_interleaving_keeps_every_item_of_uneven_groups() -> None:
    assert list(interleaved([[0, 1, 2], [], [None], [3, 4]])) == [0, None, 3, 1, 4, 2]


def test_an_endless_group_does_not_delay_the_others() -> None:
    assert list(islice(interleaved([count(), [-1]]), 4)) == [0, -1, 1, 2]
