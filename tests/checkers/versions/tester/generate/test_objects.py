"""The variety of the generated objects."""

import pytest

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import ABSENT
from crdkit.checkers.samples.distinct_values import SYNTAXES
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.versions.tester.generate.cases import untested
from crdkit.checkers.versions.tester.generate.elements import root_element
from crdkit.checkers.versions.tester.generate.objects import FULL, ObjectGenerator
from tests.support.checkers.crds import load_crd
from tests.support.checkers.widgets import array, boolean, integer, manifest, mapping, string, struct, version, widget

SPEC = struct(
    {
        "host": string(),
        "user": string(),
        "size": integer(),
        "limit": integer(),
        "metrics": boolean(default=True),
        "ports": array(integer()),
        "labels": mapping(string()),
        "tls": struct({"secret": string()}),
    }
)


@pytest.fixture
def generator():
    return ObjectGenerator(Sampler(load_crd(manifest(version(SPEC))), "v1"), 0)


def test_no_two_values_in_a_full_object_are_equal(generator):
    obj = generator.random(FULL._replace(several=1.0))
    values = [element.value for element in root_element(generator.root, obj).walk() if not element.node.subfields]
    assert generator.sampler.errors(obj) == []
    assert len(values) == len(set(values)) >= 10


def test_single_fields_complete_what_random_objects_have_missed(generator):
    specs = []
    for node in generator.paths:
        for generate in untested(generator, node):
            obj = generate()
            generator.record(obj)
            specs.append(obj.get("spec", {}))

    def values(name):
        return [spec.get(name, ABSENT) for spec in specs]

    assert {"", ABSENT} < set(values("host"))
    assert {0, ABSENT} < set(values("size"))
    assert set(values("metrics")) == {True, False, ABSENT}
    assert {len(value) for value in values("ports") if value is not ABSENT} == {0, 1, 2}
    assert {len(value) for value in values("labels") if value is not ABSENT} == {0, 1, 2}
    assert {} in values("tls")
    assert [generate for node in generator.paths for generate in untested(generator, node)] == []


def test_an_avoided_absence_makes_a_field_required(generator):
    generator.avoid(generator.root.find(("spec",)), ABSENT)
    generator.avoid(generator.root.find(("spec", "tls")), ABSENT)
    assert generator.minimal(generator.root)["spec"] == {"tls": {}}


@pytest.mark.parametrize(
    ("text", "path", "value"),
    [
        ("spec.ports[1]", ("spec", "ports", 1), 2),
        ("spec.labels[a.b]", ("spec", "labels", "a.b"), "y"),
        ("spec.labels[a]", ("spec", "labels", "a"), "x"),
        ("spec.host", ("spec", "host"), ABSENT),
        ("spec.hostname", ("spec", "hostname"), ABSENT),
    ],
)
def test_find(generator, text, path, value):
    element = root_element(generator.root, widget({"ports": [1, 2], "labels": {"a": "x", "a.b": "y"}})).find(
        paths.parse(text)
    )
    assert (element.path, element.value) == (path, value)


def test_each_optional_field_is_left_out_beside_the_others(generator):
    specs = [generate()["spec"] for generate in untested(generator, generator.root.find(("spec",)))]
    assert {"user", "size", "limit", "metrics"} in map(set, specs)


@pytest.mark.parametrize(
    ("spec", "is_unusual"), [({"ports": [1, 2]}, False), ({"ports": [1, 1]}, True), ({"undeclared": "kept"}, True)]
)
def test_unusual_value(generator, spec, is_unusual):
    assert generator.has_unusual_value(widget(spec)) is is_unusual


def test_only_words_are_rewritten_in_another_syntax(generator):
    spec = {"host": "host1", "user": "a b", "size": 1}
    rewritten = generator.in_syntax(widget(spec), SYNTAXES[0])["spec"]
    assert [name for name in spec if rewritten[name] != spec[name]] == ["host"]
