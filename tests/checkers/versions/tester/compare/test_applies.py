"""The incomplete objects of server-side apply, and the proofs that a conversion fails for them."""

import pytest

from tests.support.checkers.conversions import Case, by_spec, first, found
from tests.support.checkers.widgets import array, integer, keyed, string, struct

pytestmark = pytest.mark.slow

PORT = struct({"name": string(), "port": integer()}, required=["name", "port"])


def test_the_proof_applies_a_smallest_object_and_then_leaves_out_the_field():
    schema = struct({"size": integer(default=1), "host": string(), "note": string()}, required=["host"])
    finding = first(Case((schema, schema), by_spec(lambda spec: spec["size"])).check(), "apply-fails")
    assert finding.example["spec"].keys() == {"size", "host"}
    assert finding.message.startswith("crash: the conversion fails without this field, which breaks server-side")
    assert "KeyError: 'size'" in finding.result
    assert list(map(str, finding.steps)) == [
        "create the object in v2 (the example, converted)",
        "apply it in v1 with --server-side",
        "apply it in v1 with --server-side again, without spec.size",
    ]
    assert finding.steps[-1].object["spec"].keys() == {"host"}


@pytest.mark.parametrize(
    ("list_type", "expected"), [(keyed("name"), {("apply-fails", "spec.ports[*].port")}), ({}, set())]
)
def test_a_required_field_can_be_missing_unless_it_is_a_key_or_in_an_atomic_list(list_type, expected):
    def read_ports(spec):
        return [(port["name"], port["port"]) for port in spec.get("ports") or ()]

    schema = struct({"ports": array(PORT, **list_type)})
    assert found(Case((schema, schema), by_spec(read_ports)).check()) == expected
