"""Which references to owners a repair removes."""

import json

import pytest

from crdkit.apiserver.storage.orphans import orphan_dependents
from crdkit.apiserver.storage.types import Entry, Revision

METADATA = {"uid": "uid-b", "ownerReferences": [{"name": "a", "uid": "uid-a"}]}
DEPENDENT = Entry("/registry/kites/b", json.dumps({"metadata": METADATA}).encode(), Revision(2))
OWNER = Entry("/registry/kites/a", b'{"metadata":{"uid":"uid-a"}}', Revision(1))


@pytest.mark.parametrize(
    ("corrupt", "is_damaged"),
    [([Entry(OWNER.key, b"\0", Revision(1))], False), ([Entry("\0", OWNER.value, Revision(1))], False), ([], True)],
    ids=["corrupt value", "corrupt key", "lost page"],
)
def test_dependent_of_a_lost_owner_is_orphaned(corrupt: list[Entry], is_damaged: bool) -> None:
    orphans = orphan_dependents([DEPENDENT], corrupt, is_damaged=is_damaged)
    assert orphans == {DEPENDENT.key: b'{"metadata":{"uid":"uid-b"}}'}


def test_reference_to_an_intact_owner_stays() -> None:
    namesake = Entry("/registry/lamps/a", b"\0", Revision(3))
    assert orphan_dependents([OWNER, DEPENDENT], [namesake], is_damaged=True) == {}
