"""A write is admitted and charged once, whatever happens to its namespace or CRD before the commit."""

from typing import Any

import pytest

from crdkit.testing import AdmissionRequest, Rejected, Server
from tests.support.apiserver.registry import kiln, kiln_crd

pytestmark = pytest.mark.slow

CRD_NAME = "kilns.example.com"


@pytest.fixture
def server(apiserver: Server) -> Server:
    """A server with the Kiln CRD, and a namespace whose quota allows one Kiln."""
    quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "one", "namespace": "team"}}
    apiserver.apply(kiln_crd())
    apiserver.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}})
    apiserver.apply(quota | {"spec": {"hard": {f"count/{CRD_NAME}": "1"}}})
    apiserver.wait_for("ResourceQuota", "one", lambda quota: quota["status"]["used"], namespace="team")
    return apiserver


def create(server: Server) -> Any:
    return server.request("POST", "/apis/example.com/v1/namespaces/team/kilns", kiln(spec={"heat": 1500}))


def used(server: Server) -> str:
    return server.get("ResourceQuota", "one", namespace="team")["status"]["used"][f"count/{CRD_NAME}"]


@pytest.mark.parametrize(("kind", "name"), [("Namespace", "team"), ("CustomResourceDefinition", CRD_NAME)])
def test_label_change_does_not_repeat_admission(server: Server, kind: str, name: str) -> None:
    calls: list[str] = []

    def relabel(request: AdmissionRequest) -> None:
        calls.append(request.operation)
        server.patch(kind, name, {"metadata": {"labels": {"calls": str(len(calls))}}})

    server.webhooks.validate("Kiln", relabel, operations=["CREATE", "UPDATE", "DELETE"])
    assert create(server).code == 201
    assert used(server) == "1"
    server.patch("Kiln", "a", {"spec": {"heat": 1}}, namespace="team")
    server.delete("Kiln", "a", namespace="team")
    assert calls == ["CREATE", "UPDATE", "DELETE"]


@pytest.mark.parametrize(("maximum", "status"), [(1800, 201), (1000, 422)])
def test_new_schema_applies_to_a_write_in_flight_without_a_second_charge(
    server: Server, maximum: int, status: int
) -> None:
    crd = kiln_crd()
    schema = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    schema["properties"]["spec"]["properties"]["heat"]["maximum"] = maximum

    def change_schema(_request: AdmissionRequest) -> None:
        server.apply(crd)

    server.webhooks.validate("Kiln", change_schema)
    assert create(server).code == status
    assert used(server) == "1"


def test_namespace_that_begins_to_terminate_gets_no_new_object(server: Server) -> None:
    server.patch("Namespace", "team", {"metadata": {"finalizers": ["example.com/hold"]}})

    def terminate(_request: AdmissionRequest) -> None:
        server.request("DELETE", "/api/v1/namespaces/team")

    server.webhooks.validate("Secret", terminate)
    with pytest.raises(Rejected, match="because it is being terminated"):
        server.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "late", "namespace": "team"}})
    assert server.list("Secret", namespace="team") == []


def test_crd_that_is_deleted_gets_no_new_object(server: Server) -> None:
    def delete_crd(_request: AdmissionRequest) -> None:
        server.delete("CustomResourceDefinition", CRD_NAME)
        server.wait_for_deletion("CustomResourceDefinition", CRD_NAME)

    server.webhooks.validate("Kiln", delete_crd)
    assert create(server).code == 404
    server.apply(kiln_crd())
    assert server.list("Kiln", namespace="team") == []
