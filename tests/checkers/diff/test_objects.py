"""The sets of CRDs that are compared, and the effect of their changes on existing objects."""

import json
from pathlib import Path

import pytest

from crdkit.checkers.diff.objects import check_objects
from crdkit.checkers.diff.revisions import Revision
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse.documents import NoInput
from tests.support.checkers.widgets import array, integer, manifest, string, struct, version, widget

A = struct({"a": integer()})
SMALL = struct({"a": integer(maximum=5)})
RATCHETS = "becomes invalid; ratcheting allows updates that leave these values alone"
DEFAULT = struct({"a": integer(default=1)})
DEFAULTED = "is changed by new defaults"
REJECTED = "becomes invalid; updates are rejected"
MANAGED = {"metadata": {"name": "one", "managedFields": [{"apiVersion": f"example.com/v{n}"} for n in (1, 2, 3)]}}


@pytest.fixture(autouse=True)
def directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(name, *objects):
    Path(name).write_text("\n".join(map(json.dumps, objects)))
    return name


def revision(name, *crds):
    return Revision(write(name, *crds), name, ReadOptions())


def check(old, new, *objects):
    return check_objects([write("objects.json", *objects)], revision("old.json", old), revision("new.json", new))


def crd(spec):
    return manifest(version(spec))


def stored_as(spec):
    return manifest(version(A, storage=False), version(spec, "v2", storage=True))


def with_status(status):
    return manifest(version(root=struct({"spec": A, "status": status}), subresources={"status": {}}))


def webhook(url, review_version="v1"):
    settings = {"conversionReviewVersions": [review_version], "clientConfig": {"url": url}}
    return manifest(conversion={"strategy": "Webhook", "webhook": settings})


@pytest.mark.parametrize(
    ("old", "new", "obj", "expected"),
    [
        (crd(A), crd(SMALL), widget({"a": 5}), []),
        (crd(A), crd(SMALL), widget({"a": 6}), [RATCHETS, "spec.a"]),
        (crd(SMALL), crd(SMALL), widget({"a": 6, "unknown": 1}), []),
        (crd(integer("self > oldSelf")), crd(integer("self > oldSelf")), widget(1), []),
        (crd(integer()), crd(integer("self > oldSelf")), widget(1), [REJECTED, "spec"]),
        (crd(struct({"a": integer(default=6)})), crd(SMALL), widget({}), [RATCHETS, "spec.a"]),
        (crd(A), manifest(), widget({"a": 1}), ["loses fields", "spec.a"]),
        (crd(struct({"a": integer(nullable=True)})), crd(A), widget({"a": None}), ["loses fields", "spec.a"]),
        (crd(A), crd(struct({"a": integer(default=1)})), widget({}), [DEFAULTED, "spec.a"]),
        (crd(A), crd(DEFAULT), widget({"a": 0}), []),
        (crd(DEFAULT), crd(struct({"a": integer(default=2)})), widget({}), []),
        (crd(DEFAULT), crd(A), widget({}), []),
        (crd(struct({"x": A})), crd(struct({"x": DEFAULT})), widget({}), []),
        (crd(array(A)), crd(array(DEFAULT)), widget([{"a": 1}, {}]), [DEFAULTED, "spec[1].a"]),
        (stored_as(A), stored_as(DEFAULT), widget({}), [DEFAULTED, "spec.a"]),
        (stored_as(DEFAULT), stored_as(DEFAULT), widget({}), []),
        (crd(A), manifest(plural="gadgets"), widget({}), [REJECTED, "its CRD is removed"]),
        (crd(A), manifest(version(A, "v2", storage=True)), widget({}), [REJECTED, "apiVersion"]),
        (with_status(integer()), with_status(integer("self > oldSelf")), widget({}, status=1), [REJECTED, "status"]),
        (with_status(A), with_status(SMALL), widget({}), []),
        (with_status(A), with_status(SMALL), widget({}, status={"a": 6}), [RATCHETS, "status.a"]),
        (
            with_status(A),
            with_status(struct({"b": string()})),
            widget({}, status={"a": 6}),
            ["loses fields", "status.a"],
        ),
        (
            manifest(version(), version(name="v2", served=False)),
            manifest(),
            widget({}) | MANAGED,
            ["can no longer be changed with server-side apply", "metadata.managedFields"],
        ),
    ],
)
def test_effect_and_its_causes(old, new, obj, expected):
    affected = check(old, new, obj).affected
    assert [line.partition(": ")[0] for it in affected for line in it.describe()] == expected


def test_other_kinds_and_versions_are_skipped():
    report = check(crd(A), crd(A), widget({}), widget({}, kind="Other"), widget({}, apiVersion="example.com/v2"))
    assert (report.checked, report.skipped) == (1, 2)


@pytest.mark.parametrize(("metadata", "message"), [(None, "has no metadata"), ({"name": 1}, "cannot be handled")])
def test_malformed_object_is_an_error(metadata, message):
    with pytest.raises(NoInput, match=message):
        check(crd(A), crd(A), widget({}, metadata=metadata))


def test_copies_of_a_crd_may_differ_only_in_the_webhook_address():
    assert list(revision("a.json", webhook("https://a"), webhook("https://b")).documents) == ["widgets.example.com"]
    with pytest.raises(NoInput, match=r"a\.json and a\.json define widgets\.example\.com differently"):
        revision("a.json", webhook("https://a"), webhook("https://a", "v1beta1"))


def test_crd_needs_a_name():
    with pytest.raises(NoInput, match="the CRD has no name"):
        revision("a.json", manifest() | {"metadata": {}})
