"""The advice that follows a message of the server which does not lead to its cause."""

import json

import pytest

import crdkit
from tests.support.checkers.widgets import manifest, string, struct, version
from tests.support.cli.commands import crdkit as run

MESSAGE = 'spec.selectableFields: Invalid value: "": may only be set when validations.schema is included'


def pots(*second_list):
    """Return a CRD whose versions differ in a field. v1 can be selected by x and y, and v2 by ``second_list``."""

    def entry(name, field, selectable):
        spec = struct({field: string(), "x": string(), "y": string()})
        return version(spec, name, selectableFields=[{"jsonPath": f".spec.{path}"} for path in selectable])

    return manifest(entry("v1", "lid", "xy"), entry("v2", "cover", second_list))


@pytest.mark.parametrize("command", ["lint", "validate", "generate sample", "versions test"])
def test_identical_selectable_fields_get_the_cause_and_the_way_out(command, tmp_path):
    (tmp_path / "crd.json").write_text(json.dumps(pots("x", "y")))
    result = run(*command.split(), str(tmp_path / "crd.json"))
    assert result.exit_code != 0
    for text in (MESSAGE, "identical selectableFields but different schemas", "Make the lists differ"):
        assert text in result.output


def test_the_error_itself_is_the_servers():
    with pytest.raises(crdkit.InvalidCRD) as raised:
        crdkit.load(pots("x", "y"))
    assert list(map(str, raised.value.errors)) == [MESSAGE]


@pytest.mark.parametrize("fields", [("y", "x"), ("x",), ("x", "y", "cover")])
def test_each_way_out_works(fields):
    assert crdkit.load(pots(*fields)).versions == ["v1", "v2"]


def test_a_crd_without_schemas_gets_no_such_advice():
    crd = pots("x", "y")
    for entry in crd["spec"]["versions"]:
        del entry["schema"]
    with pytest.raises(crdkit.InvalidCRD, match=r"validations\.schema") as raised:
        crdkit.load(crd)
    assert "differ" not in str(raised.value)
