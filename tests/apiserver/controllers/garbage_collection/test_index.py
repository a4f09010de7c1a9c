"""The dependency index: which keys each write enqueues, and that deleted objects leave nothing behind."""

import random
from typing import Any

import pytest

from crdkit.apiserver.controllers.garbage_collection.decision import Dependents
from crdkit.apiserver.controllers.garbage_collection.index import DependencyIndex
from crdkit.apiserver.controllers.garbage_collection.waitlist import Waitlist


@pytest.fixture
def index() -> DependencyIndex:
    return DependencyIndex()


def metadata(
    uid: str, *owners: str, blocking: bool = True, waiting: bool = False, orphaning: bool = False
) -> dict[str, Any]:
    result: dict[str, Any] = {"uid": uid}
    if owners:
        result["ownerReferences"] = [{"uid": owner, "blockOwnerDeletion": blocking} for owner in owners]
    if waiting or orphaning:
        result |= {"deletionTimestamp": "now", "finalizers": ["foregroundDeletion" if waiting else "orphan"]}
    return result


def test_object_with_owners_is_enqueued(index: DependencyIndex) -> None:
    assert list(index.put("/a", metadata("A"))) == []
    assert list(index.put("/b", metadata("B", "A"))) == ["/b"]
    assert (index.dependents("A"), index.summary("A")) == (["/b"], Dependents(some=True, blocking=True))


def test_deleted_owner_enqueues_its_dependents(index: DependencyIndex) -> None:
    index.put("/b", metadata("B", "A"))
    index.put("/c", metadata("C", "A", "X"))
    assert list(index.remove("/a", "A")) == ["/b", "/c"]
    assert (index.saw_deletion("A"), index.saw_deletion("X")) == (True, False)
    index.remove("/b", "B")
    index.put("/c", metadata("C", "X"))
    assert not index.saw_deletion("A")


def test_foreground_deletion_enqueues_owner_and_dependents(index: DependencyIndex) -> None:
    index.put("/b", metadata("B", "A"))
    assert sorted(index.put("/a", metadata("A", waiting=True))) == ["/a", "/b"]
    assert list(index.put("/a", metadata("A", waiting=True))) == []


@pytest.mark.parametrize("change", ["gone", "released", "unblocked"])
def test_owner_is_enqueued_when_unblocked(index: DependencyIndex, change: str) -> None:
    for key, uid in (("/b", "B"), ("/c", "C")):
        index.put(key, metadata(uid, "A"))
    index.put("/a", metadata("A", waiting=True))
    index.remove("/b", "B")
    assert index.summary("A").blocking
    if change == "gone":
        due = index.remove("/c", "C")
    elif change == "released":
        due = index.put("/c", metadata("C", "X"))
    else:
        due = index.put("/c", metadata("C", "A", blocking=False))
    assert "/a" in due
    assert not index.summary("A").blocking


def test_blocking_cycle_is_detected(index: DependencyIndex) -> None:
    index.put("/a", metadata("A", "B", waiting=True))
    assert not index.summary("A").waiting
    index.put("/b", metadata("B", "A"))
    assert index.summary("B").waiting


def test_orphaning_owner_is_enqueued_on_every_write(index: DependencyIndex) -> None:
    for _ in range(2):
        assert list(index.put("/a", metadata("A", orphaning=True))) == ["/a"]


def test_removing_the_finalizer_ends_foreground_deletion(index: DependencyIndex) -> None:
    index.put("/a", metadata("A", waiting=True))
    index.put("/b", metadata("B", "A"))
    assert sorted(index.put("/a", metadata("A"))) == ["/b"]
    index.remove("/b", "B")
    assert not len(index)


def test_self_owned_object_does_not_leak_index_entries(index: DependencyIndex) -> None:
    index.put("/a", metadata("A", "A"))
    index.put("/a", metadata("A", "A", waiting=True))
    assert index.summary("A") == Dependents(some=True, blocking=True, waiting=True)
    index.remove("/a", "A")
    assert not len(index)


@pytest.mark.slow
def test_random_writes_match_a_recount_and_do_not_leak(index: DependencyIndex) -> None:
    rng = random.Random(7)
    objects: dict[str, dict[str, Any]] = {}
    for _ in range(3000):
        uid = rng.choice("ABCDEFGH")
        if uid in objects and rng.random() < 0.3:
            index.remove(f"/{uid}", uid)
            del objects[uid]
        else:
            owners = rng.sample("ABCDEFGH", rng.randrange(3))
            objects[uid] = metadata(uid, *owners, blocking=rng.random() < 0.5, waiting=rng.random() < 0.3)
            index.put(f"/{uid}", objects[uid])
        for owner in "ABCDEFGH":
            found = {
                key: obj
                for key, obj in objects.items()
                if owner in [reference["uid"] for reference in obj.get("ownerReferences", ())]
            }
            blocking = any(obj["ownerReferences"][0]["blockOwnerDeletion"] for obj in found.values())
            waiting = any("deletionTimestamp" in obj for obj in found.values())
            assert index.summary(owner) == Dependents(some=bool(found), blocking=blocking, waiting=waiting)
            assert sorted(index.dependents(owner)) == [f"/{key}" for key in sorted(found)]
    for uid in objects:
        index.remove(f"/{uid}", uid)
    assert not len(index)


def test_keys_waiting_for_a_crd_are_released_once() -> None:
    waitlist = Waitlist()
    waitlist.add("example.com", "/a")
    waitlist.add("example.com", "/b")
    waitlist.add("example.org", "/a")
    waitlist.remove("/b")
    assert list(waitlist.take("example.com")) == ["/a"]
    assert list(waitlist.take("example.com")) == []
    waitlist.remove("/a")
    assert (list(waitlist.take("example.org")), len(waitlist)) == ([], 0)
