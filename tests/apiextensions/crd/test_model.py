import pytest

from crdkit.apiextensions.crd import preparing, versions, warnings
from crdkit.apiextensions.crd.model import AGE_COLUMN, CRD, PrinterColumn, Scale
from crdkit.apimachinery.meta.version import V1_33, V1_36
from tests.support.apiextensions.widgets import created, stored, version, widget


def crd(*given, established=True, **spec):
    return CRD(stored(widget(*given, **spec), established=established), 101, V1_36)


def test_versions_are_ranked_by_stability_and_number():
    names = [
        "foo10",
        "v1",
        "v11alpha2",
        "v2",
        "v10",
        "v10beta3",
        "v12alpha1",
        "v3beta1",
        "foo1",
        "v11beta2",
        "v99999999999999999999",
    ]
    assert versions.sort_by_priority(names) == [
        "v10", "v2", "v1", "v11beta2", "v10beta3", "v3beta1", "v12alpha1", "v11alpha2", "foo1", "foo10", "v99999999999999999999",
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("deprecated", "others", "text"),
    [
        ("v1beta1", ["v1", "v2"], "example.com/v1beta1 Widget is deprecated; use example.com/v2 Widget"),
        ("v2", ["v3alpha1"], "example.com/v2 Widget is deprecated"),
        ("foo", ["v1alpha1"], "example.com/foo Widget is deprecated; use example.com/v1alpha1 Widget"),
    ],
)
def test_the_deprecation_warning_suggests_the_best_newer_version(deprecated, others, text):
    found = crd(version(deprecated, deprecated=True), *(version(name) for name in others)).version(deprecated)
    assert found is not None
    assert found.deprecation_warning == text


def test_a_custom_deprecation_warning():
    found = crd(version(deprecated=True, deprecationWarning="go away"), version("v2")).versions
    assert [version.deprecation_warning for version in found] == ["go away", None]


def test_version_properties():
    scale = {"specReplicasPath": ".spec.n", "statusReplicasPath": ".status.n"}
    column = {"name": "A", "type": "integer", "jsonPath": ".spec.a", "priority": 1}
    found = crd(
        version(
            subresources={"status": {}, "scale": scale},
            additionalPrinterColumns=[column],
            selectableFields=[{"jsonPath": ".spec.a"}],
        ),
        version("v2"),
    )
    first, second = found.versions
    assert (first.has_status, first.scale, first.columns, first.selectable_fields) == (
        True, Scale(".spec.n", ".status.n", None), (PrinterColumn("A", "integer", ".spec.a", priority=1),), (".spec.a",),
    )  # fmt: skip
    assert (second.has_status, second.scale, second.columns, second.selectable_fields) == (
        False,
        None,
        (AGE_COLUMN,),
        (),
    )
    assert found.storage_version is first
    assert first.api_version == "example.com/v1"


def test_serving_uses_the_accepted_names():
    new, done = crd(established=False), crd()
    assert (new.served, new.established, new.names.plural) == (False, False, "")
    assert (done.served, done.established, done.names.list_kind, done.terminating, done.namespaced) == (
        True,
        True,
        "WidgetList",
        False,
        True,
    )


def test_the_generation_counts_changes_of_the_spec():
    old = stored(widget())
    same = created(widget(conversion={"strategy": "None"}, names={"singular": "widget", "shortNames": []}))
    preparing.prepare_update(same, old, kube=V1_36)
    assert same["metadata"]["generation"] == 1
    changed = created(widget(version(storage=False), version("v2", storage=True)))
    preparing.prepare_update(changed, old, kube=V1_36)
    assert (changed["metadata"]["generation"], changed["status"]["storedVersions"]) == (2, ["v1", "v2"])


def formatted(*names):
    properties = {f"a{index}": {"type": "string", "format": name} for index, name in enumerate(names)}
    return created(widget(version(schema={"openAPIV3Schema": {"type": "object", "properties": properties}})))


def test_updates_warn_only_about_new_formats():
    assert warnings.create_warnings(formatted("zip-code", "date"), kube=V1_36) == ['unrecognized format "zip-code"']
    assert warnings.update_warnings(formatted("zip-code", "iban"), formatted("zip-code"), kube=V1_36) == [
        'unrecognized format "iban"'
    ]
    assert warnings.create_warnings(formatted("zip-code"), kube=V1_33) == []


def test_an_unchanged_schema_is_not_recompiled():
    def schema(default):
        spec = {"type": "object", "x-kubernetes-preserve-unknown-fields": True, "default": {"a": default}}
        return {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}

    previous = crd(version(schema=schema(1)), version("v2", schema=schema(1)), version("v3"))
    made = [found.compiled for found in previous.versions[:2]]
    changed = crd(version(schema=schema(1)), version("v2", schema=schema(True)), version("v3"))
    changed.reuse_compiled(previous)
    assert [new.compiled is old for new, old in zip(changed.versions, made, strict=False)] == [True, False]
