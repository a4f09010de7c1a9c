"""How `Choices` configure the generator."""

from crdkit.apimachinery.meta.paths import SPEC
from crdkit.checkers.samples.generator import Choices
from crdkit.checkers.samples.sampler import Sampler
from tests.support.checkers.crds import load_crd
from tests.support.checkers.widgets import array, integer, manifest, mapping, string, struct, version


class Everything(Choices):
    def values(self, node):
        return filter(node.accepts, ["chosen"])

    def sets(self, node, name):
        return True

    def size(self, node):
        return 2


def sampler_for(spec):
    return Sampler(load_crd(manifest(version(spec))), "v1")


def generate(spec, choices):
    sampler = sampler_for(spec)
    return sampler.generator.generate(sampler.root.find(SPEC), choices)


def test_default_choices_add_nothing_optional():
    assert generate(struct({"a": string(), "b": string()}, required=["a"]), Choices()) == {"a": "example"}


def test_choices_decide_fields_sizes_and_values():
    spec = struct({"list": array(string()), "map": mapping(integer()), "short": array(string(), maxItems=1)})
    assert generate(spec, Everything()) == {"list": ["chosen"] * 2, "map": {"key": 1, "key1": 1}, "short": ["chosen"]}


def test_fields_that_make_a_value_invalid_are_left_out():
    spec = struct({"a": string(), "b": string()}, "!(has(self.a) && has(self.b))")
    assert generate(spec, Everything()) == {"a": "chosen"}


def test_smallest_value_follows_the_choices_of_the_generator():
    sampler = sampler_for(struct({"list": array(string())}))
    assert sampler.generator_with(Everything()).minimal(sampler.root.find(SPEC)) == {"list": ["chosen"]}
