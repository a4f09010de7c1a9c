"""Explaining kinds that are not served."""

import pytest

from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.manifests.parse.identity import GroupKind
from crdkit.checkers.responses import unknown_kinds

KNOWN = {GroupKind("example.com", "CronTab"): ["example.com/v1"], GroupKind("example.com", "Unserved"): []}


@pytest.mark.parametrize(
    ("api_version", "kind", "expected"),
    [
        ("other.com/v1", "CronTab", True),
        ("example.com/v1", "Other", True),
        ("example.com/v2", "CronTab", False),
        ("example.com/v1", "CRONTAB", False),
        ("example.com/v1", "", False),
        ("example/v1", "Other", False),
        ("networking.k8s.io/v1", "Other", False),
    ],
)
def test_may_have_crd(api_version: str, kind: str, *, expected: bool) -> None:
    assert unknown_kinds.may_have_crd({"apiVersion": api_version, "kind": kind}, KNOWN) == expected


@pytest.mark.parametrize(
    ("api_version", "kind", "expected"),
    [
        ("example.com/v1", "Gadget", (ROOT / "kind", "other kinds of this group have one")),
        ("exmple.com/v1", "CronTab", (ROOT / "apiVersion", "did you mean the group example.com?")),
        ("exmple.com/v1", "Gadget", None),
        ("example.org/v1", "CronTab", None),
    ],
)
def test_likely_mistake(api_version: str, kind: str, expected: tuple[FieldPath, str] | None) -> None:
    assert unknown_kinds.likely_mistake({"apiVersion": api_version, "kind": kind}, KNOWN) == expected


@pytest.mark.parametrize(
    ("own", "others", "expected"),
    [
        *(
            (own, others, True)
            for own, others in (
                ("v2alpha1", "v1"),
                ("v1", "v1beta2"),
                ("v1beta1", "v1alpha2"),
                ("v1beta10", "v1beta2"),
                ("v10", "v2"),
            )
        ),
        *(
            (own, others, False)
            for own, others in (
                ("v1", "v1"),
                ("v1beta1", "v1"),
                ("v2", "v1 v3"),
                ("v2", ""),
                ("new", "v1"),
                ("v2", "old"),
            )
        ),
    ],
)
def test_is_newer(own: str, others: str, *, expected: bool) -> None:
    assert unknown_kinds.is_newer({"apiVersion": f"a/{own}"}, [f"a/{name}" for name in others.split()]) == expected


@pytest.mark.parametrize(
    ("api_version", "kind"),
    [
        ("example.com/v1", "Unserved"),
        ("other.com/v1", "Gadget"),
        ("apiextensions.k8s.io/v2", "CustomResourceDefinition"),
    ],
)
def test_no_hint_without_a_clue(api_version: str, kind: str) -> None:
    (error,) = unknown_kinds.not_served({"apiVersion": api_version, "kind": kind}, KNOWN, DEFAULT).errors
    assert str(error) == f'apiVersion: no matches for kind "{kind}" in version "{api_version}"'
