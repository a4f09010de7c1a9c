"""Decoding JSON into built-in types."""

import pytest

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decoding import decode, normalize


def decoded(name, value, kube=DEFAULT):
    return decode(name, value, kube=kube).value


def error_for(name, value, kube=DEFAULT):
    with pytest.raises(DecodeError) as raised:
        decoded(name, value, kube)
    return str(raised.value)


@pytest.mark.parametrize(
    ("name", "value", "expected"),
    [
        ("EnvVar", {"value": "", "name": None}, {"name": ""}),
        ("SecurityContext", {"runAsUser": 0, "privileged": False}, {"privileged": False, "runAsUser": 0}),
        ("Container", {"args": ["a", None], "env": []}, {"name": "", "args": ["a", ""], "resources": {}}),
        ("ResourceRequirements", {"limits": {"cpu": None}, "requests": {}}, {"limits": {"cpu": "0"}}),
        ("ResourceFieldSelector", {}, {"resource": "", "divisor": "0"}),
        ("ServicePort", {"port": 80}, {"port": 80, "targetPort": 0}),
        ("Volume", {"emptyDir": {}, "name": "a"}, {"name": "a", "emptyDir": {}}),
        ("TypedLocalObjectReference", {}, {"apiGroup": None, "kind": "", "name": ""}),
        ("ContainerStateRunning", {"startedAt": "0001-01-01T00:00:00Z"}, {"startedAt": None}),
        ("ContainerStateRunning", {"startedAt": "2020-01-01T02:00:00.5+01:00"}, {"startedAt": "2020-01-01T01:00:00Z"}),
        ("Secret", {"data": {"a": "Zm\nE="}}, {"metadata": {}, "data": {"a": "ZmE="}}),
    ],
)
def test_result_has_the_fields_and_order_that_go_writes(name, value, expected):
    assert list(decoded(f"core.v1.{name}", value).items()) == list(expected.items())


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (0.5, "500m"),
        ("1000m", "1"),
        (1000, "1k"),
        ("1.5Gi", "1536Mi"),
        ("12e6", "12e6"),
        (" +1 ", "+1"),
        (0.00001, "10u"),
    ],
)
def test_quantities_become_canonical(value, expected):
    assert decoded("resource.Quantity", value) == expected


@pytest.mark.parametrize("value", ["512MB", "", True, [], {}])
def test_malformed_quantities_are_rejected(value):
    assert error_for("resource.Quantity", value).startswith("quantities must match the regular expression")


@pytest.mark.parametrize(
    ("name", "value", "message"),
    [
        ("Pod", "x", "string into Go value of type v1.Pod"),
        ("Secret", {"type": 1, "data": {"a": 2}}, "number into Go struct field Secret.type of type v1.SecretType"),
        ("Secret", {"data": {"a": 2}}, "number into Go struct field Secret.data of type []uint8"),
        ("PodSpec", {"containers": {}}, "object into Go struct field PodSpec.containers of type []v1.Container"),
        ("PodSpec", {"overhead": []}, "array into Go struct field PodSpec.overhead of type v1.ResourceList"),
        ("Container", {"env": [{"value": 1}]}, "number into Go struct field EnvVar.env.value of type string"),
        ("ServicePort", {"targetPort": 1.5}, "number 1.5 into Go struct field ServicePort.targetPort of type int32"),
    ],
)
def test_first_type_mismatch_is_reported(name, value, message):
    assert error_for(f"core.v1.{name}", value) == f"json: cannot unmarshal {message}"


@pytest.mark.parametrize(("minor", "path"), [(34, "Probe.httpGet"), (36, "Probe.ProbeHandler.httpGet")])
def test_newer_versions_name_embedded_structs(minor, path):
    assert f" {path} " in error_for("core.v1.Probe", {"httpGet": 1}, KubeVersion(1, minor))


@pytest.mark.parametrize(("minor", "metadata"), [(33, {"creationTimestamp": None}), (34, {})])
def test_only_templates_in_1_33_have_a_null_creation_timestamp(minor, metadata):
    obj = decoded("core.v1.PodTemplate", {}, KubeVersion(1, minor))
    assert (obj["metadata"], obj["template"]["metadata"]) == ({}, metadata)


def test_storage_turns_an_empty_list_into_null():
    assert decoded("rbac.v1.Role", {"rules": []})["rules"] == []
    assert normalize("rbac.v1.Role", {"rules": []}, kube=DEFAULT)["rules"] is None


@pytest.mark.parametrize(
    ("value", "error"),
    [
        ("", 'parsing time "" as "2006-01-02T15:04:05Z07:00": cannot parse "" as "2006"'),
        ("2020", 'parsing time "2020" as "2006-01-02T15:04:05Z07:00": cannot parse "" as "-"'),
        (
            "2020-01-02 03:04:05Z",
            'parsing time "2020-01-02 03:04:05Z" as "2006-01-02T15:04:05Z07:00": cannot parse " 03:04:05Z" as "T"',
        ),
        ("2020-13-02T03:04:05Z", 'parsing time "2020-13-02T03:04:05Z": month out of range'),
        ("2020-02-30T03:04:05Z", 'parsing time "2020-02-30T03:04:05Z": day out of range'),
        ("2020-02-03T03:04:05Zx", 'parsing time "2020-02-03T03:04:05Zx": extra text: "x"'),
    ],
)
def test_invalid_timestamp(value, error):
    assert error_for("meta.v1.Time", value) == error


@pytest.mark.parametrize(
    ("value", "position"),
    [("!", 0), ("ab!c", 2), ("abc", 0), ("abcdabc", 4), ("ab=c", 2), ("=", 0), ("ab==x", 4), ("ab=", 3)],
)
def test_invalid_base64(value, position):
    assert error_for("[]byte", value) == f"illegal base64 data at input byte {position}"


def test_strict_errors_are_limited_to_one_hundred():
    result = decode("core.v1.PodSpec", {"volumes": [{"x": None}] * 150}, kube=DEFAULT)
    assert result.strict_errors == [f'unknown field "volumes[{index}].x"' for index in range(100)]


def test_duplicates_are_reported_only_for_known_fields_and_map_keys():
    value, found = json.decode_strict(
        rb"""{"volumes": [], "volumes": [{"name": "a"}, {"name": "b", "name": "b"}],
        "nodeSelector": {"a": "", "a.\"b": "", "a.\"b": ""}, "x": 1, "x": 1}"""
    )
    duplicates = [f'duplicate field "{path}"' for path in ("volumes", "volumes[1].name", r"nodeSelector.a.\"b", "x")]
    result = decode("core.v1.PodSpec", value, kube=DEFAULT, duplicates=found)
    assert result.strict_errors == [*duplicates[:3], 'unknown field "x"']
