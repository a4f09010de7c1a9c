"""The recognition of changes that only follow a built-in type."""

import pytest

from tests.support.checkers.version_changes import changes
from tests.support.checkers.widgets import array, boolean, integer, keyed, manifest, string, struct, version

ATOMIC = {"x-kubernetes-map-type": "atomic"}
NAME = {"name": string()}
MOUNT = {name: string() for name in ("name", "mountPath", "mountPropagation", "subPath", "subPathExpr")}
MOUNTS = array(struct(MOUNT, required=["name", "mountPath"]))
CONTAINER = {
    **dict.fromkeys(("name", "image", "imagePullPolicy", "workingDir"), string()),
    **dict.fromkeys(("terminationMessagePath", "terminationMessagePolicy"), string()),
    **dict.fromkeys(("stdin", "stdinOnce", "tty"), boolean()),
    **dict.fromkeys(("args", "command"), array(string())),
    **dict.fromkeys(("lifecycle", "livenessProbe", "readinessProbe"), struct({})),
    "volumeMounts": MOUNTS,
    "own": string(),
}


def followed(old, new):
    found = changes(*(manifest(version(struct({"anything": schema}))) for schema in (old, new)))
    return [change.kubernetes_type for change in found]


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"restartPolicy": string()}, "core.v1.Container"),
        ({"restartPolicy": integer()}, ""),
        ({"somethingElse": string()}, ""),
        ({"image": string(maxLength=9)}, ""),
        ({"image": string(default="a")}, ""),
        ({"volumeMounts": MOUNTS | keyed("mountPath")}, "core.v1.Container"),
        ({"volumeMounts": MOUNTS | keyed("name")}, ""),
        ({"volumeMounts": array(MOUNTS["items"] | struct(MOUNT | {"readOnly": boolean()}))}, "core.v1.VolumeMount"),
    ],
    ids=str,
)
def test_change_must_agree_with_the_type(fields, expected):
    assert followed(struct(CONTAINER), struct(CONTAINER | fields)) == [expected]


@pytest.mark.parametrize(("name", "expected"), [("name", "core.v1.Container"), ("image", ""), ("undeclared", "")])
def test_required_field(name, expected):
    assert followed(struct(CONTAINER), struct(CONTAINER, required=[name])) == [expected]


@pytest.mark.parametrize("name", ["own", "image"])
def test_field_that_the_author_removes_is_not_marked(name):
    fewer = {key: schema for key, schema in CONTAINER.items() if key != name}
    assert followed(struct(CONTAINER), struct(fewer)) == [""]


@pytest.mark.parametrize(
    ("others", "markers", "expected"),
    [({}, ATOMIC, "core.v1.LocalObjectReference"), ({}, {}, ""), ({"own": string()}, ATOMIC, "")],
)
def test_small_type_must_match_exactly(others, markers, expected):
    old, new = (struct(fields | others, **markers) for fields in (NAME, {"name": string(default="")}))
    assert followed(old, new) == [expected]


def test_field_names_alone_are_not_a_match():
    lookalike = dict.fromkeys(CONTAINER, integer())
    assert followed(struct(lookalike), struct(lookalike | {"restartPolicy": string()})) == [""]
