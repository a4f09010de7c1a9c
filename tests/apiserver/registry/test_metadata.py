"""Deduplication of ownerReferences."""

from typing import Any

from crdkit.apiserver.registry import metadata


def owner(number: int, **more: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "Kite", "name": f"k{number}", "uid": f"u{number}", **more}


def test_dedupes_many_owner_references() -> None:
    many = [owner(number) for number in range(20_000)]
    meta = {"ownerReferences": [*many, owner(1, controller=True), owner(7), dict(reversed(owner(8).items())), owner(8)]}
    warnings: list[str] = []
    metadata.dedupe_owner_references(meta, warnings)
    assert meta["ownerReferences"] == [*many, owner(1, controller=True)]
    assert [warning.rpartition(": ")[2] for warning in warnings] == ["u7, u8, u8"]


def test_dedupes_references_to_the_same_dict() -> None:
    same = owner(1)
    meta = {"ownerReferences": [same, same]}
    warnings: list[str] = []
    metadata.dedupe_owner_references(meta, warnings)
    assert meta["ownerReferences"] == [same]
    assert len(warnings) == 1
