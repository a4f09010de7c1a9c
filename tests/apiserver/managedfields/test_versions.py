"""Managers that use different versions of a CRD."""

from typing import Any

from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.version import V1_36
from tests.support.apiserver.field_managers import INTEGER, SIZES, STRING, Conflict, Scenario, obj, rejection

TWO = {"v1": SIZES, "v2": SIZES}


def test_entry_records_its_api_version() -> None:
    scenario = Scenario(versions=TWO)
    scenario.update("upd", {"size": 1})
    scenario.update("upd", {"size": 1, "color": "red"}, version="v2")
    assert [(entry["apiVersion"], entry["fieldsV1"]) for entry in scenario.entries] == [
        ("g/v1", {"f:spec": {".": {}, "f:size": {}}}),
        ("g/v2", {"f:spec": {"f:color": {}}}),
    ]


def test_an_applier_has_one_entry_whatever_the_version() -> None:
    scenario = Scenario(versions=TWO)
    scenario.apply("ann", {"size": 1, "color": "red"}, version="v2")
    scenario.apply("ann", {"size": 1}, version="v1")
    assert scenario.spec == {"size": 1}
    assert [entry["apiVersion"] for entry in scenario.entries] == ["g/v1"]


def test_conflict_names_the_updaters_version() -> None:
    scenario = Scenario(versions=TWO)
    scenario.update("upd", {"size": 1}, version="v2")
    scenario.apply("ann", {"size": 2}, conflicts=[Conflict('"upd" using g/v2', ".size")])


def test_changes_are_compared_in_each_managers_version() -> None:
    async def convert(thing: Any, api_version: str) -> Any:
        names = ("size", "width") if api_version == "g/v2" else ("width", "size")
        spec = {names[1] if name == names[0] else name: value for name, value in thing["spec"].items()}
        return {**thing, "apiVersion": api_version, "spec": spec}

    scenario = Scenario(versions={"v1": obj(size=INTEGER, color=STRING), "v2": obj(width=INTEGER, color=STRING)})
    scenario.convert = convert
    scenario.apply("ann", {"width": 1, "color": "red"}, version="v2")
    scenario.object["spec"] = {"size": 1, "color": "red"}
    scenario.apply("bob", {"size": 2}, conflicts=[Conflict('"ann"', ".width")])
    scenario.update("upd", {"size": 2, "color": "red"})
    assert scenario.ownership == {"ann": {".color"}, "upd": {".size"}}


def test_schema_mismatch_after_conversion_drops_managed_fields() -> None:
    scenario = Scenario(versions={"v1": obj(size=INTEGER, newer=STRING), "v2": obj(size=INTEGER)}, kube=V1_36)
    scenario.apply("ann", {"size": 1}, version="v2")
    expected = "failed to convert new object: .spec.newer: field not declared in schema"
    assert rejection(lambda: scenario.apply("bob", {"newer": "x"})) == (500, expected)
    scenario.update("upd", {"size": 1, "newer": "x"})
    assert scenario.entries == []


def test_entry_of_a_removed_version_blocks_apply() -> None:
    scenario = Scenario(versions=TWO)
    scenario.apply("ann", {"size": 1}, version="v2")
    scenario.change_schema(SIZES)
    assert rejection(lambda: scenario.apply("bob", {"color": "red"})) == (
        500,
        "request to convert CR to an invalid group/version: g/v2",
    )
    scenario.update("upd", {"size": 2})
    assert [entry["apiVersion"] for entry in scenario.entries] == ["g/v2"]


def test_conversion_error_fails_the_apply() -> None:
    async def convert(thing: Any, api_version: str) -> Any:
        raise ConversionFailed("conversion webhook failed")

    scenario = Scenario(versions=TWO)
    scenario.apply("ann", {"size": 1}, version="v2")
    scenario.convert = convert
    assert rejection(lambda: scenario.apply("bob", {"color": "red"})) == (500, "conversion webhook failed")


def test_conversion_error_while_pruning() -> None:
    async def convert(thing: Any, api_version: str) -> Any:
        if "color" not in thing["spec"]:
            raise ConversionFailed("no color")
        return {**thing, "apiVersion": api_version}

    scenario = Scenario(versions={"v1": SIZES, "v2": SIZES})
    scenario.apply("ann", {"size": 1, "color": "red"})
    scenario.apply("bob", {"size": 1}, version="v2")
    scenario.convert = convert
    expected = (
        "failed to prune fields: failed add back owned items: failed to convert pruned object at version g/v2: no color"
    )
    assert rejection(lambda: scenario.apply("ann", {"size": 1})) == (500, expected)


def test_conversion_goes_through_the_request_version() -> None:
    conversions: list[tuple[str, str]] = []

    async def convert(thing: Any, api_version: str) -> Any:
        conversions.append((thing["apiVersion"], api_version))
        return {**thing, "apiVersion": api_version}

    scenario = Scenario(versions={"v1": SIZES, "v2": SIZES, "v3": SIZES})
    scenario.apply("ann", {"size": 1, "color": "red"}, version="v2")
    scenario.update("upd", {"size": 1, "color": "red", "nested": {}}, version="v3")
    scenario.convert = convert
    scenario.apply("ann", {"size": 1})
    assert scenario.spec == {"size": 1, "nested": {}}
    assert ("g/v2", "g/v3") not in conversions
    assert ("g/v2", "g/v1") in conversions


def test_live_object_mismatching_another_version_blocks_apply() -> None:
    scenario = Scenario(versions={"v1": SIZES, "v2": SIZES})
    scenario.apply("ann", {"size": 1, "color": "red"}, version="v2")
    scenario.change_schema(versions={"v1": SIZES, "v2": obj(size=INTEGER)})
    assert rejection(lambda: scenario.apply("bob", {"nested": {}})) == (
        500,
        ".spec.color: field not declared in schema",
    )


def test_live_object_mismatching_its_schema_blocks_apply() -> None:
    scenario = Scenario(SIZES)
    scenario.apply("ann", {"size": 1, "color": "red"})
    scenario.change_schema(obj(size=INTEGER, color=INTEGER))
    expected = "failed to create typed live object (/a; g/v1, Kind=Thing): .spec.color: expected numeric (int or float), got string"
    assert rejection(lambda: scenario.apply("bob", {"size": 1})) == (500, expected)
    scenario.edit([{}])
    expected = f"failed to create manager for existing fields: {expected.replace('create typed live object', 'convert new object')}"
    assert rejection(lambda: scenario.apply("bob", {"size": 1})) == (
        500,
        expected.replace("): .spec", ") to smd typed: .spec"),
    )
