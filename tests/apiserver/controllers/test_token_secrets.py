"""Secrets of type kubernetes.io/service-account-token, and the tokens in them."""

from base64 import b64decode, b64encode
from typing import Any

import pytest

from crdkit.testing import Server

pytestmark = pytest.mark.slow

ACCOUNT = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "robot"}}


def token_secret(**annotations: str) -> dict[str, Any]:
    names = {f"kubernetes.io/service-account.{key}": value for key, value in annotations.items()}
    metadata = {"name": "token", "annotations": names}
    return {"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token", "metadata": metadata}


def review(server: Server, token: str, *audiences: str) -> dict[str, Any]:
    body = {"spec": {"token": token, "audiences": audiences}}
    return server.request("POST", "/apis/authentication.k8s.io/v1/tokenreviews", body).body["status"]


@pytest.fixture
def token(apiserver: Server) -> str:
    apiserver.apply(ACCOUNT)
    apiserver.apply(token_secret(name="robot"))
    return b64decode(apiserver.wait_for("Secret", "token", lambda secret: secret["data"])["data"]["token"]).decode()


def test_secret_gets_a_token_that_authenticates(apiserver: Server, token: str) -> None:
    data = apiserver.get("Secret", "token")["data"]
    assert b64decode(data["ca.crt"]) == apiserver.certificate_authority.read_bytes()
    assert b64decode(data["namespace"]) == b"default"
    assert review(apiserver, token)["user"]["username"] == "system:serviceaccount:default:robot"
    assert "invalid for the target audiences" in review(apiserver, token, "vault")["error"]


def test_token_is_rejected_once_its_secret_is_deleted_or_holds_another(apiserver: Server, token: str) -> None:
    apiserver.patch("Secret", "token", {"data": {"token": b64encode(b"other").decode()}})
    assert "does not match server's copy" in review(apiserver, token)["error"]
    apiserver.delete("Secret", "token")
    assert "has been invalidated" in review(apiserver, token)["error"]


def test_token_is_rejected_once_its_account_is_terminating_or_replaced(apiserver: Server, token: str) -> None:
    apiserver.patch("ServiceAccount", "robot", {"metadata": {"finalizers": ["example.com/hold"]}})
    apiserver.delete("ServiceAccount", "robot")
    assert "has been deleted" in review(apiserver, token)["error"]
    apiserver.patch("ServiceAccount", "robot", {"metadata": {"finalizers": None}})
    apiserver.wait_for_deletion("Secret", "token")
    apiserver.apply(ACCOUNT)
    apiserver.apply(token_secret(name="robot") | {"stringData": {"token": token}})
    assert "does not match claim" in review(apiserver, token)["error"]


@pytest.mark.parametrize("annotations", [{"name": "missing"}, {"name": "robot", "uid": "1"}])
def test_secret_without_its_account_is_deleted(apiserver: Server, annotations: dict[str, str]) -> None:
    apiserver.apply(ACCOUNT)
    assert apiserver.request("POST", "/api/v1/namespaces/default/secrets", token_secret(**annotations)).code == 201
    apiserver.wait_for_deletion("Secret", "token")
