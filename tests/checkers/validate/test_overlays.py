"""Which objects share a cluster."""

from typing import Any

import pytest

from crdkit.checkers.manifests.parse.origin import Overlay
from crdkit.checkers.validate import overlays
from crdkit.checkers.validate.plan import Role
from tests.support.checkers.crontabs import make_crd, version
from tests.support.checkers.manifests import policy, steps
from tests.support.checkers.repository import HOST_POD, config_map, namespace, obj

A, B = config_map("a"), config_map("b")
STRICT, LAX = namespace("baseline"), namespace("privileged")
CRD, OTHER_CRD = make_crd(), make_crd(version("v2"))
CLASS = obj("PriorityClass", "high", "scheduling.k8s.io/v1")
POLICY, BINDING = policy()
Places = dict[str, list[Any]]


def clusters(new: Places, old: Places | None = None) -> list[overlays.Contents]:
    return list(overlays.clusters(overlays.assign(steps(new, old))))


def cluster_of_a(new: Places, old: Places | None = None) -> overlays.Contents:
    (contents,) = (it for it in clusters(new, old) if any(step.document.value == A for step in it.checked))
    return contents


@pytest.mark.parametrize(
    ("new", "old", "expected"),
    [
        ({"x": [A], "y": [A], "z.yaml": [A], "-w": [A]}, {}, ["x y", "z.yaml", "-w"]),
        ({"x": [A, STRICT], "y": [A], "z": [A]}, {}, ["x", "y z"]),
        ({"x": [A], "y": [A], "z": [A]}, {"y": [A]}, ["x z", "y"]),
        ({"-x": [A], "-y": [A], "-z": [A, CRD]}, {}, ["-x -y", "-z"]),
        ({"x/a.yaml": [STRICT], "y/a.yaml": [STRICT]}, {}, ["x/a.yaml y/a.yaml"]),
        ({"x/a.yaml": [STRICT], "x/b.yaml": [LAX], "y/a.yaml": [A]}, {}, ["x/a.yaml x/b.yaml y/a.yaml"]),
        ({"x/a.yaml": [A], "y/a.yaml": [A | {"data": {"a": "b"}}]}, {}, ["x/a.yaml y/a.yaml"]),
        (
            {"x/a.yaml": [STRICT], "x/z/b.yaml": [A], "y/a.yaml": [LAX], "c.yaml": [A], "x/k": [A]},
            {},
            ["x/a.yaml x/z/b.yaml", "y/a.yaml", "c.yaml", "x/k"],
        ),
    ],
)
def test_overlays_that_share_a_cluster(new: Places, old: Places, expected: list[str]) -> None:
    found = [" ".join(sorted({step.document.file for step in it.checked})) for it in clusters(new, old)]
    assert sorted(found) == sorted(expected)


@pytest.mark.parametrize(
    ("new", "old", "expected"),
    [
        # An overlay takes only what permits more from one that deploys something.
        ({"x": [A], "y": [B, STRICT, CRD, CLASS, POLICY]}, {}, {"crontabs.example.com": "y", "high": "y"}),
        ({"x": [A], "y": [STRICT]}, {}, {"shop": "y"}),
        ({"x": [A], "-y": [STRICT]}, {}, {}),
        ({"x": [A], "y.yaml": [STRICT, B], "z": [LAX]}, {}, {"shop": "y.yaml"}),
        ({"x": [A], "y": [B, CRD], "-z": [OTHER_CRD]}, {}, {"crontabs.example.com": "y"}),
        ({"x": [A], "-z": [CRD]}, {}, {"crontabs.example.com": "-z"}),
        ({"x": [A], "y": [B]}, {"x": [CRD], "y": [OTHER_CRD]}, {}),
        ({"x": [A], "y": [B]}, {"x": [A], "y": [CRD]}, {"crontabs.example.com": "y"}),
        ({"x": [A], "z": [B, OTHER_CRD]}, {"x": [CRD]}, {"crontabs.example.com": "z"}),
        # Plain manifests take what the overlays agree on.
        ({"x.yaml": [A], "y": [B, STRICT], "z": [B, STRICT], "-w": [LAX]}, {}, {"shop": "z"}),
        ({"-x": [A], "y": [B, STRICT]}, {}, {"shop": "y"}),
        ({"x.yaml": [A], "y": [B, STRICT], "z": [B, LAX]}, {}, {}),
        ({"x.yaml": [A], "y": [B]}, {"y": [STRICT]}, {"shop": "y"}),
        ({"x.yaml": [A], "y": [B, STRICT]}, {"old/y": [LAX]}, {"shop": "y"}),
    ],
)
def test_borrowed_context(new: Places, old: Places, expected: dict[str, str]) -> None:
    assert {key.name: step.document.file for key, step in cluster_of_a(new, old).borrowed.items()} == expected


@pytest.mark.parametrize(
    ("others", "has_variants"),
    [
        ({"y": [B, CRD], "z": [B, OTHER_CRD]}, True),
        ({"y": [B, CRD], "z": [B, make_crd(scope="Cluster")]}, False),
        ({"y": [B, CRD], "-z": [B, OTHER_CRD]}, False),
        ({"y.yaml": [CRD], "z": [B, OTHER_CRD]}, False),
    ],
)
def test_crd_has_variants_if_overlays_give_it_different_schemas(others: Places, *, has_variants: bool) -> None:
    assert [step.has_variants for step in cluster_of_a({"x": [A]} | others).borrowed.values()] == [has_variants]


@pytest.mark.parametrize(
    ("new", "old", "expected"),
    [
        ("prod test", "prod test", "prod test"),
        ("new/prod new/test", "old/test old/prod", "new/test new/prod"),
        ("a/eu/prod a/us/prod", "b/us/prod b/eu/prod", "a/us/prod a/eu/prod"),
        ("a/prod", "a/prod b/prod", "a/prod b/prod"),
        ("prod test", "other", "-"),
        ("prod", "other another", "other another"),
        ("-new/prod", "old/prod other", "old/prod other"),
    ],
)
def test_existing_objects_move_to_the_successor_of_their_overlay(new: str, old: str, expected: str) -> None:
    assigned = overlays.assign(steps(*({name: [A] for name in it.split()} for it in (new, old))))
    assert [step.overlay for step in assigned if step.role is Role.EXISTING] == [
        Overlay(it.strip("-")) for it in expected.split()
    ]


@pytest.mark.parametrize(
    ("new", "old", "expected"),
    [
        ("x y", "old.yaml x y", "x y"),
        ("x y", "old.yaml", "old.yaml old.yaml"),
        ("x y", "y w/z", "- y"),
        ("x.yaml", "y z", "z"),
        ("a/x.yaml b/x.yaml c/x.yaml", "old/b/x.yaml old/a/x.yaml", "old/a/x.yaml old/b/x.yaml -"),
    ],
)
def test_the_object_that_a_manifest_updates(new: str, old: str, expected: str) -> None:
    found = clusters(*({name: [A] for name in it.split()} for it in (new, old)))
    previous = {step.document.file: step.previous for contents in found for step in contents.checked}
    assert [it.file if (it := previous[name]) else "-" for name in new.split()] == expected.split()


@pytest.mark.parametrize(
    ("new", "old", "expected"),
    [
        ({"x": [HOST_POD], "y": [B, STRICT]}, {}, ["y"]),
        ({"x": [HOST_POD], "y": [B, STRICT]}, {"old.yaml": [STRICT]}, []),
        ({"x": [HOST_POD, LAX], "y": [B, STRICT]}, {}, []),
        ({"x": [HOST_POD], "y": [B, LAX]}, {}, []),
        ({"x": [HOST_POD], "y": [STRICT]}, {}, []),
        ({"x": [HOST_POD], "-y": [STRICT]}, {}, []),
        ({"x": [obj("Pod", "a"), obj("Secret", "a", metadata={"namespace": "shop"})], "y": [B, STRICT]}, {}, []),
        ({"x": [obj("Job", "a", "batch/v1", metadata={"namespace": "shop"})], "y": [B, STRICT]}, {}, ["y"]),
        ({"x": [A], "y": [B, BINDING]}, {}, ["y"]),
        ({"x": [CRD], "y": [B, BINDING]}, {}, []),
        ({"x": [A], "y": [B, POLICY]}, {}, []),
    ],
)
def test_restrictions_that_do_not_reach_other_overlays(new: Places, old: Places, expected: list[str]) -> None:
    assert overlays.unapplied(clusters(new, old)) == expected
