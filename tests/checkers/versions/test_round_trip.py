"""Converting objects to another version and back."""

from __future__ import annotations

import asyncio
import json

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.checkers.manifests import documents
from crdkit.checkers.versions.round_trip import run_round_trips
from tests.checkers.widgets import integer, manifest, struct, version, widget

A = struct({"a": integer()})


def round_trips(*objects, target=None, function=None):
    scanned = documents.scan_bytes("\n".join(map(json.dumps, objects)).encode(), "a.json")
    inputs = [documents.Input("a.json", it) for it in scanned]
    return asyncio.run(run_round_trips(inputs, target, kube=DEFAULT, function=function, services=ServiceResolver()))


@pytest.mark.parametrize(("target", "expected"), [(None, ["v1 v2", "v2 v1"]), ("v3", ["v1 v3", "v2 v3"])])
def test_served_and_storage_versions_are_tried(target, expected):
    crd = manifest(version(served=False), version(name="v2"), version(name="v3", served=False))
    assert [f"{it.source} {it.target}" for it in round_trips(crd, target=target)] == expected


def test_lost_field_is_reported_once_and_an_impossible_one_is_untested():
    fields = {"a": integer(), "b": integer(), "c": integer(), "never": integer("false")}
    spec = struct(fields, "has(self.b) != has(self.c)", required=["a"])
    (trip,) = round_trips(manifest(version(spec), version(name="v2")), target="v2")
    assert (sorted(trip.problems), trip.untested) == (["spec.a: lost", "spec.b: lost", "spec.c: lost"], ["spec.never"])


def test_pruning_and_defaulting_of_the_original_are_not_losses():
    (trip,) = round_trips(manifest(version(A), version(A, "v2")), widget({"a": 1, "unknown": 1}))
    assert trip.problems == []


def test_failed_conversion_is_a_problem():
    (trip,) = round_trips(manifest(version(A), version(A, "v2")), widget({}), function=lambda obj, _: obj)
    (problem,) = trip.problems
    assert "example.com/v2" in problem


@pytest.mark.parametrize(
    ("objects", "message"),
    [([], "cannot generate a valid Widget in v1"), ([widget({}, kind="Other")], "no CRD for Other")],
)
def test_missing_input_is_an_error(objects, message):
    impossible = version(root=struct({}, "false"))
    with pytest.raises(documents.NoInput, match=message):
        round_trips(manifest(impossible, version(name="v2")), *objects)
