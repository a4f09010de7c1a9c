"""Built-in kinds in protobuf, as controller-runtime and client-go request them."""

import json
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme.protobuf import envelope
from tests.support.apiserver.client import KITES, Client

pytestmark = pytest.mark.slow

PROTOBUF = "application/vnd.kubernetes.protobuf"
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
PREFERRED = f"Accept: {PROTOBUF},application/json"
SENT = f"Content-Type: {PROTOBUF}"


def config_map(name: str, **data: str) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data}


def read(body: bytes) -> dict[str, Any]:
    obj = envelope.decode(envelope.unwrap(body), DEFAULT)
    assert obj is not None
    return obj


def test_create_list_and_delete(client: Client) -> None:
    client.request(f"POST {CONFIG_MAPS}", SENT, PREFERRED, body=envelope.encode(config_map("proto", a="1")))
    code, body = client.read_response()
    created = read(body)
    assert (code, created["kind"], created["data"]) == (201, "ConfigMap", {"a": "1"})
    client.request(f"GET {CONFIG_MAPS}?fieldSelector=metadata.name%3Dproto", PREFERRED)
    code, head = client.read_head()
    listed = read(client.file.read(int(head["content-length"])))
    assert (code, head["content-type"], listed["kind"]) == (200, PROTOBUF, "ConfigMapList")
    assert listed["items"] == [{name: value for name, value in created.items() if name not in ("kind", "apiVersion")}]
    options = {"apiVersion": "v1", "kind": "DeleteOptions", "preconditions": {"uid": "another"}}
    client.request(f"DELETE {CONFIG_MAPS}/proto", SENT, PREFERRED, body=envelope.encode(options))
    code, body = client.read_response()
    assert (code, read(body)["reason"]) == (409, "Conflict")
    options["preconditions"] = {"uid": created["metadata"]["uid"]}
    client.request(f"DELETE {CONFIG_MAPS}/proto", SENT, PREFERRED, body=envelope.encode(options))
    code, body = client.read_response()
    assert (code, read(body)["status"]) == (200, "Success")


def test_evict_with_the_older_version(client: Client) -> None:
    pods = "/api/v1/namespaces/default/pods"
    client.request("POST /api/v1/namespaces/default/serviceaccounts", body=b'{"metadata": {"name": "evicted"}}')
    assert client.read_response()[0] == 201
    spec = {"containers": [{"name": "app", "image": "app"}], "serviceAccountName": "evicted"}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "evicted"}, "spec": spec}
    client.request(f"POST {pods}", SENT, body=envelope.encode(pod))
    assert client.read_response()[0] == 201
    eviction = envelope.encode({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "evicted"}})
    older = eviction.replace(b"\n\x15\n\x09policy/v1", b"\n\x1a\n\x0epolicy/v1beta1")  # with the new lengths
    assert envelope.unwrap(older).api_version == "policy/v1beta1"
    client.request(f"POST {pods}/evicted/eviction", SENT, body=older)
    assert client.read_response()[0] == 201
    client.request(f"GET {pods}/evicted")
    assert client.read_response()[0] == 404


def test_update_a_crd(client: Client) -> None:
    path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/kites.example.com"
    client.request(f"GET {path}")
    _, body = client.read_response()
    crd = json.loads(body)
    crd["spec"]["names"]["shortNames"] = ["kt"]
    client.request(f"PUT {path}", SENT, body=envelope.encode(crd))
    code, body = client.read_response()
    updated = json.loads(body)
    assert (code, updated["spec"]) == (200, crd["spec"])
    client.request(f"GET {path}", PREFERRED)
    _, body = client.read_response()
    assert read(body)["spec"]["names"]["shortNames"] == ["kt"]


def test_watch_events_are_length_prefixed(client: Client) -> None:
    client.request(f"POST {CONFIG_MAPS}", SENT, body=envelope.encode(config_map("watched")))
    assert client.read_response()[0] == 201
    client.request(
        f"GET {CONFIG_MAPS}?watch=1&fieldSelector=metadata.name%3Dwatched&timeoutSeconds=1",
        f"Accept: {PROTOBUF};stream=watch",
    )
    code, head = client.read_head()
    assert (code, head["content-type"]) == (200, f"{PROTOBUF};stream=watch")
    frame = client.file.read(int(client.file.readline(), 16))
    assert int.from_bytes(frame[:4], "big") == len(frame) - 4
    assert frame[4:14] == b"\n\x05ADDED\x12" + frame[12:14]
    event = frame[frame.index(b"k8s\x00") :]
    assert read(event)["metadata"]["name"] == "watched"


def test_custom_resource_metadata_is_available_as_protobuf(client: Client) -> None:
    client.request(f"GET {KITES}", f"Accept: {PROTOBUF};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1")
    code, body = client.read_response()
    found = read(body)
    assert (code, found["kind"], [item["metadata"]["name"] for item in found["items"]]) == (
        200,
        "PartialObjectMetadataList",
        ["a"],
    )


NO_PROTOBUF = "provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]"


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        (
            b"nonsense",
            f"the object provided is unrecognized (must be of type ConfigMap): {NO_PROTOBUF} (6e6f6e73656e7365)",
        ),
        (
            b"k8s\x00\n\x0f\n\x02v1\x12\tConfigMap\x12\x02\x08\x01",
            'ConfigMap in version "v1" cannot be handled as a ConfigMap: proto: wrong wireType = 0 for field ObjectMeta',
        ),
    ],
)
def test_malformed_body_is_rejected(client: Client, body: bytes, expected: str) -> None:
    client.request(f"POST {CONFIG_MAPS}", SENT, body=body)
    code, response = client.read_response()
    assert (code, json.loads(response)["message"]) == (400, expected)


def test_custom_resources_do_not_support_protobuf(client: Client) -> None:
    client.request(f"POST {KITES}", SENT, body=envelope.encode(config_map("b")))
    code, body = client.read_response()
    assert (code, json.loads(body)["reason"]) == (400, "BadRequest")
    client.request(f"GET {KITES}/a", f"Accept: {PROTOBUF}")
    code, body = client.read_response()
    assert (code, read(body)["reason"]) == (406, "NotAcceptable")


def test_tables_do_not_support_protobuf(client: Client) -> None:
    client.request(f"GET {CONFIG_MAPS}", f"Accept: {PROTOBUF};as=Table;g=meta.k8s.io;v=v1")
    assert client.read_response()[0] == 406
