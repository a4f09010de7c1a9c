"""The table of built-in kinds."""

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36
from crdkit.apimachinery.scheme.kinds import (
    CONFIG_MAP,
    CUSTOM_RESOURCE_DEFINITION,
    EVENT,
    LEASE,
    NAMESPACE,
    BuiltinKind,
    all_kinds,
    find_kind,
)


@pytest.mark.parametrize(
    ("kind", "expected"),
    [
        (NAMESPACE, "Q3oi5N2YM8M="),
        (CONFIG_MAP, "qFsyl6wFWjQ="),
        (EVENT, "r2yiGXH7wu8="),
        (find_kind("events.k8s.io/v1", "Event"), "r2yiGXH7wu8="),
        (LEASE, "gqkMMb/YqFM="),
        (CUSTOM_RESOURCE_DEFINITION, "jfWCUB31mvA="),
        (find_kind("authentication.k8s.io/v1", "TokenReview"), ""),
    ],
)
def test_storage_version_hash(kind: BuiltinKind, expected: str) -> None:
    assert kind.storage_version_hash == expected


def test_older_versions_serve_fewer_kinds() -> None:
    missing = {kind.plural for kind in all_kinds(V1_36)} - {kind.plural for kind in all_kinds(V1_33)}
    assert missing >= {"mutatingadmissionpolicies", "resourceclaims", "storageversionmigrations"}


def test_names_and_storage_prefixes_are_unique() -> None:
    assert len({(kind.group, kind.version, kind.plural) for kind in all_kinds(V1_36)}) == len(all_kinds(V1_36))
    stored = [
        kind
        for kind in all_kinds(V1_36)
        if kind.prefix and kind.api_version not in ("events.k8s.io/v1", "autoscaling/v1")
    ]
    assert len({kind.prefix for kind in stored}) == len(stored)


def test_verbs_are_sorted() -> None:
    assert all(list(kind.verbs) == sorted(kind.verbs) for kind in all_kinds(V1_36))
