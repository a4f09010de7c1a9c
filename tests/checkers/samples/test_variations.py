"""Variations of a sample custom resource."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.samples import variations
from crdkit.checkers.samples.sampler import Sampler

STRING, INTEGER, BOOLEAN = ({"type": name} for name in ("string", "integer", "boolean"))
NUMBER = {"type": "number"}
"""No variation adds a field of this type."""
MAP = {"type": "object", "additionalProperties": STRING}


def fields(**properties: Any) -> dict[str, Any]:
    return {"type": "object", "properties": properties}


def sampler_for(schema: dict[str, Any], scope: str = "Namespaced") -> Sampler:
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": fields(spec=schema)}}
    names = {"plural": "kites", "kind": "Kite"}
    manifest = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "kites.example.com"},
        "spec": {"group": "example.com", "scope": scope, "names": names, "versions": [version]},
    }
    return Sampler(InternalCRD.from_manifest(manifest, DEFAULT), "v1")


def kite(spec: dict[str, Any]) -> dict[str, Any]:
    metadata = {"name": "a", "namespace": "default"}
    return {"apiVersion": "example.com/v1", "kind": "Kite", "metadata": metadata, "spec": spec}


def vary(schema: dict[str, Any], spec: dict[str, Any], scope: str = "Namespaced") -> list[str]:
    return [str(variation) for variation, _ in variations.variations(kite(spec), sampler_for(schema, scope))]


def test_the_fields_without_a_variation_are_listed() -> None:
    pools = {"type": "array", "items": fields(size=INTEGER, zone=NUMBER)}
    sampler = sampler_for(fields(pools=pools, backup=fields(bucket=NUMBER, path=NUMBER), paused=BOOLEAN, url=NUMBER))
    varied = [variation for variation, _ in variations.variations(kite({"pools": [{"size": 1}]}), sampler)]
    assert variations.unvaried_fields(sampler.root, varied) == ["spec.backup", "spec.pools[*].zone", "spec.url"]
    assert variations.unvaried_fields(sampler.root, []) == ["spec"]


@pytest.mark.parametrize(
    ("schema", "value", "unvaried"),
    [
        (MAP | {"additionalProperties": fields(size=INTEGER, zone=NUMBER)}, {"x": {"size": 1}}, ["spec.a.*.zone"]),
        (fields(bucket=NUMBER), {}, ["spec.a.bucket"]),
        ({"type": "array", "items": fields(zone=STRING)}, [], ["spec.a[*]"]),
        (fields(resources=fields(requests=MAP, limits=MAP)), {}, ["spec.a.resources.limits"]),
        (fields(labels=MAP, args={"type": "array", "items": STRING}), {}, []),
    ],
)
def test_a_variation_of_an_object_does_not_count_for_all_its_fields(
    schema: dict[str, Any], value: object, unvaried: list[str]
) -> None:
    sampler = sampler_for(fields(a=schema))
    varied = [variation for variation, _ in variations.variations(kite({"a": value}), sampler)]
    assert variations.unvaried_fields(sampler.root, varied) == unvaried


@pytest.mark.parametrize(
    ("schema", "value", "changed"),
    [
        (INTEGER, 1, "2"),
        (INTEGER | {"maximum": 3}, 3, "2"),
        (BOOLEAN, True, "false"),
        (STRING, "nginx:1.9", '"nginx:1.10"'),
        (STRING, "10Gi", '"11Gi"'),
        (STRING, "ClusterIP", '"NodePort"'),
        (STRING | {"enum": ["Red", "Blue"]}, "Red", '"Blue"'),
        (STRING, "web", '"web-edited"'),
    ],
)
def test_each_value_is_changed_and_removed(schema: dict[str, Any], value: object, changed: str) -> None:
    assert sorted(vary(fields(a=schema), {"a": value})) == ["remove spec.a", f"set spec.a to {changed}"]


def test_usual_fields_come_first_and_large_types_add_few() -> None:
    pod = fields(annotations=MAP, affinity=fields(required=BOOLEAN), spec=fields(nested=fields(host=BOOLEAN)))
    assert vary(fields(paused=BOOLEAN, size=INTEGER, pod=pod) | {"required": ["size"]}, {"size": 1}) == [
        "set spec.size to 2",
        'set spec.pod.annotations to {"example.com/edited":"yes"}',
        "set spec.paused to true",
    ]


def test_what_the_crd_rejects_or_defaults_back_is_left_out() -> None:
    immutable = INTEGER | {"x-kubernetes-validations": [{"rule": "self == oldSelf"}]}
    schema = fields(fixed=immutable, size=INTEGER | {"default": 1}, protocol=STRING) | {
        "required": ["fixed", "protocol"]
    }
    assert vary(schema, {"fixed": 1, "protocol": "TCP"}) == ["set spec.size to 2"]


def test_a_sample_that_only_a_webhook_completes_is_varied_too() -> None:
    schema = fields(size=INTEGER, zone=STRING) | {"required": ["size", "zone"]}
    assert vary(schema, {"size": 1}) == ["set spec.size to 2", 'set spec.zone to "edited"']


def test_a_cluster_scoped_sample_is_varied_although_it_names_a_namespace() -> None:
    assert "set spec.size to 2" in vary(fields(size=INTEGER), {"size": 1}, "Cluster")


def test_the_number_is_limited() -> None:
    names = [f"field{number}" for number in range(200)]
    assert len(vary(fields(**dict.fromkeys(names, BOOLEAN)), {})) == variations.MAX_VARIATIONS


def test_a_section_that_is_turned_off_is_only_turned_on() -> None:
    section = fields(enabled=BOOLEAN, size=INTEGER)
    assert sorted(vary(fields(proxy=section), {"proxy": {"enabled": False, "size": 1}})) == [
        "remove spec.proxy.enabled",
        "set spec.proxy.enabled to true",
    ]
    assert "set spec.proxy.size to 2" in vary(fields(proxy=section), {"proxy": {"enabled": True, "size": 1}})


def test_a_request_is_never_lowered_to_zero() -> None:
    assert 'set spec.requests.memory to "0.5G"' in vary(fields(requests=MAP), {"requests": {"memory": "1G"}})


def test_maps_and_lists_get_an_entry_and_absent_strings_a_value() -> None:
    names = {"type": "array", "items": STRING}
    schema = fields(settings=MAP, hosts=names, zone=STRING, users={"type": "array", "items": fields(name=STRING)})
    assert {
        'set spec.settings.edited to "1"',
        'set spec.hosts to ["a","edited"]',
        'set spec.zone to "edited"',
        'set spec.users to [{"name":"edited"}]',
    } <= set(vary(schema, {"settings": {"size": "1"}, "hosts": ["a"]}))


def test_no_value_is_guessed_in_a_pod_spec() -> None:
    pod = fields(enableServiceLinks=BOOLEAN, serviceAccountName=STRING)
    assert vary(fields(pod=pod), {}) == ["set spec.pod.enableServiceLinks to true"]
