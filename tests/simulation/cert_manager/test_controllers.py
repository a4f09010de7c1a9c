"""Issuing certificates and injecting CAs."""

import ssl
from base64 import b64encode
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509

from crdkit.apimachinery.gocompat.certificate import parse_bundle
from crdkit.testing import Server
from tests.support.simulation.cert_manager import SELF_SIGNED, Object, certificate, custom, files, settle
from tests.support.simulation.cluster import conditions, messages, status

pytestmark = pytest.mark.slow

FAST = {"algorithm": "ECDSA"}
APPLY = "application/apply-patch+yaml"


@pytest.fixture(autouse=True)
def no_tracebacks(caplog: pytest.LogCaptureFixture) -> Iterator[None]:
    yield
    assert [record.getMessage() for record in caplog.get_records("call") if record.exc_info] == []


def handshake(secret: dict[str, bytes], directory: Path, *, strict: bool = False) -> None:
    """Connect a client that trusts a Secret's CA to a server that presents its certificate."""
    (directory / "pair.pem").write_bytes(secret["tls.crt"] + secret["tls.key"])
    server, client = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    server.load_cert_chain(directory / "pair.pem")
    client.load_verify_locations(cadata=secret["ca.crt"].decode())
    client.verify_flags |= ssl.VERIFY_X509_STRICT if strict else 0
    up, down = ssl.MemoryBIO(), ssl.MemoryBIO()
    ends = client.wrap_bio(down, up, server_hostname="web.default.svc"), server.wrap_bio(up, down, server_side=True)
    for end in ends * 2:
        with suppress(ssl.SSLWantReadError):
            end.do_handshake()
    assert ends[0].getpeercert()


def problem(cluster: Server, target: str = "Certificate/web") -> str:
    (ready,) = status(cluster, target)["conditions"]
    assert ready["status"] == "False"
    return str(ready["message"])


@pytest.mark.parametrize(
    ("key", "label"),
    [
        (None, "RSA PRIVATE KEY"),
        (FAST, "EC PRIVATE KEY"),
        ({"algorithm": "ECDSA", "size": 384, "encoding": "PKCS8"}, "PRIVATE KEY"),
        ({"algorithm": "Ed25519"}, "PRIVATE KEY"),
    ],
)
def test_a_self_signed_certificate_serves_tls(cluster: Server, tmp_path: Path, key: object, label: str) -> None:
    settle(cluster, SELF_SIGNED, certificate(privateKey=key))
    assert conditions(cluster, "Issuer/self") == {"Ready": "True/IsReady"}
    assert conditions(cluster, "Certificate/web") == {"Ready": "True/Ready"}
    assert files(cluster)["tls.key"].startswith(f"-----BEGIN {label}-----".encode())
    assert messages(cluster, "NotSimulated") == []
    handshake(files(cluster), tmp_path)


def test_the_spec_decides_the_secret_and_real_time_its_validity(cluster: Server) -> None:
    cluster.simulation.advance(10**6)
    template = {"labels": {"a": "b"}, "annotations": {"c": "d"}}
    spec = {"commonName": "me", "ipAddresses": ["::1"], "duration": "2h", "usages": ["client auth"]}
    settle(cluster, SELF_SIGNED, certificate(privateKey=FAST, secretTemplate=template, **spec))
    secret, leaf = cluster.get("Secret", "web"), parse_bundle(files(cluster)["tls.crt"])[0].fields
    assert (secret["type"], secret["metadata"]["labels"]) == ("kubernetes.io/tls", {"a": "b"})
    assert secret["metadata"]["annotations"].items() >= {"c": "d", "cert-manager.io/issuer-name": "self"}.items()
    assert leaf.subject.rfc4514_string() == "CN=me"
    assert leaf.not_valid_before_utc <= datetime.now(UTC)
    assert leaf.not_valid_after_utc - leaf.not_valid_before_utc == timedelta(hours=2)
    extension = leaf.extensions.get_extension_for_class
    assert [str(name.value) for name in extension(x509.SubjectAlternativeName).value] == ["web.default.svc", "::1"]
    assert list(extension(x509.ExtendedKeyUsage).value) == [x509.OID_CLIENT_AUTH]


def test_a_chain_of_cas_is_issued_in_any_order(cluster: Server, tmp_path: Path) -> None:
    root = {"name": "root", "kind": "ClusterIssuer"}
    settle(cluster, certificate(issuerRef={"name": "middle"}, privateKey=FAST))
    assert problem(cluster) == 'the issuer "middle" was not found'
    settle(
        cluster,
        custom("Issuer", "middle", {"ca": {"secretName": "middle"}}),
        certificate("middle", isCA=True, commonName="middle", issuerRef=root, privateKey=FAST),
        custom("ClusterIssuer", "root", {"ca": {"secretName": "root"}}),
    )
    assert conditions(cluster, "ClusterIssuer/root") == {"Ready": "False/ErrGetKeyPair"}
    assert conditions(cluster, "Certificate/web") == {"Ready": "False/DoesNotExist"}
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "cert-manager"}}
    ca = certificate("root", isCA=True, commonName="root", privateKey=FAST)
    settle(cluster, namespace, ca, SELF_SIGNED, namespace="cert-manager")
    assert conditions(cluster, "ClusterIssuer/root") == {"Ready": "True/KeyPairVerified"}
    assert files(cluster)["ca.crt"] == files(cluster, "root", "cert-manager")["tls.crt"]
    handshake(files(cluster), tmp_path, strict=True)


def test_a_ca_issuer_needs_a_ca(cluster: Server) -> None:
    issuer, leaf = custom("Issuer", "ca", {"ca": {"secretName": "plain"}}), certificate(issuerRef={"name": "ca"})
    settle(cluster, SELF_SIGNED, certificate("plain", privateKey=FAST), issuer, leaf)
    assert "not a CA" in problem(cluster, "Issuer/ca")
    assert "not a CA" in problem(cluster)


def test_only_changes_cause_a_new_certificate(cluster: Server) -> None:
    settle(cluster, SELF_SIGNED, certificate(privateKey=FAST))
    seen = [files(cluster)["tls.crt"]]
    cluster.patch("Secret", "web", {"metadata": {"labels": {"a": "b"}}})
    cluster.delete("Certificate", "web")
    settle(cluster, certificate(privateKey=FAST))
    assert [files(cluster)["tls.crt"]] == seen
    for change in (
        lambda: cluster.apply(certificate(privateKey=FAST, dnsNames=["other"])),
        lambda: cluster.delete("Secret", "web"),
        lambda: cluster.patch("Secret", "web", {"data": {"tls.crt": ""}}),
    ):
        change()
        settle(cluster)
        assert files(cluster)["tls.crt"] not in (*seen, b"")
        seen.append(files(cluster)["tls.crt"])


def test_certificates_do_not_compete_for_a_secret(cluster: Server) -> None:
    settle(cluster, SELF_SIGNED, certificate(privateKey=FAST))
    settle(cluster, certificate("second", secretName="web", privateKey=FAST))
    assert problem(cluster, "Certificate/second") == 'Secret was issued for "web"'
    cluster.delete("Certificate", "web")
    settle(cluster)
    assert conditions(cluster, "Certificate/second") == {"Ready": "True/Ready"}


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ({"secretName": None}, "spec.secretName: Required"),
        ({"secretName": "Not/Valid"}, "Not/Valid"),
        ({"secretName": ""}, "name"),
        ({"issuerRef": "self"}, "must be of type object"),
        ({"dnsNames": None}, "at least one of"),
        ({"dnsNames": "web"}, "must be of type array"),
        ({"dnsNames": [None]}, "must be of type string"),
        ({"ipAddresses": ["web"]}, "IPv4 or IPv6"),
        ({"commonName": "x" * 65}, "64"),
        ({"duration": "90d"}, "unknown unit"),
        ({"duration": "59m"}, "at least 1h"),
        ({"renewBefore": "2160h"}, "less than duration"),
        ({"usages": ["serverAuth"]}, "serverAuth"),
        ({"privateKey": {"size": 1024}}, "privateKey"),
        ({"privateKey": {"algorithm": "rsa"}}, "privateKey"),
        ({"privateKey": FAST | {"rotationPolicy": "Often"}}, "rotationPolicy"),
        ({"secretTemplate": {"labels": {"a": "not valid"}}}, "metadata.labels"),
    ],
)
def test_an_invalid_certificate_is_not_ready(cluster: Server, spec: Object, message: str) -> None:
    settle(cluster, SELF_SIGNED, certificate(privateKey=FAST))
    settle(cluster, certificate(**{"privateKey": FAST} | spec))
    assert message in problem(cluster)


@pytest.mark.parametrize("spec", [None, "selfSigned", {}, {"ca": {}}, {"selfSigned": {}, "ca": {"secretName": "a"}}])
def test_an_invalid_issuer_issues_nothing(cluster: Server, spec: object) -> None:
    settle(cluster, custom("Issuer", "self", spec), certificate())
    assert problem(cluster, "Issuer/self") == problem(cluster)
    assert cluster.list("Secret") == []


def test_what_is_not_simulated_is_reported(cluster: Server) -> None:
    settle(
        cluster,
        SELF_SIGNED,
        custom("Issuer", "acme", {"acme": {"server": "https://acme.invalid"}}),
        certificate("acme", issuerRef={"name": "acme"}),
        certificate("external", issuerRef={"name": "self", "group": "example.com"}),
        certificate(keystores={"jks": {"create": True}}, privateKey=FAST | {"rotationPolicy": "Never"}),
    )
    features = sorted(message.partition(" is not")[0] for message in messages(cluster, "NotSimulated"))
    assert features == ["An external issuer", "spec.acme", "spec.keystores", "spec.privateKey.rotationPolicy"]
    assert [secret["metadata"]["name"] for secret in cluster.list("Secret")] == ["web"]


CLIENT_CONFIG = {"service": {"name": "web", "namespace": "default"}}


def injectable(kind: str, annotations: dict[str, str]) -> Object:
    """Return a webhook configuration, or a CRD with a conversion webhook."""
    obj: Object = {"kind": kind, "metadata": {"name": "things.example.com", "annotations": annotations}}
    if kind != "CustomResourceDefinition":
        webhook = {"clientConfig": CLIENT_CONFIG, "sideEffects": "None", "admissionReviewVersions": ["v1"]}
        webhooks = [webhook | {"name": f"{name}.example.com"} for name in "ab"]
        return obj | {"apiVersion": "admissionregistration.k8s.io/v1", "webhooks": webhooks}
    spec = {
        "group": "example.com",
        "scope": "Cluster",
        "names": {"kind": "Thing", "plural": "things"},
        "versions": [
            {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
        ],
        "conversion": {
            "strategy": "Webhook",
            "webhook": {"clientConfig": CLIENT_CONFIG, "conversionReviewVersions": ["v1"]},
        },
    }
    return obj | {"apiVersion": "apiextensions.k8s.io/v1", "spec": spec}


def bundles(cluster: Server, kind: str) -> set[str | None]:
    cluster.simulation.advance(0)
    obj = cluster.get(kind, "things.example.com")
    return {
        each["clientConfig"].get("caBundle") for each in obj.get("webhooks") or [obj["spec"]["conversion"]["webhook"]]
    }


@pytest.mark.parametrize(
    "kind", ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration", "CustomResourceDefinition"]
)
def test_the_ca_of_a_certificate_is_injected_and_kept_current(cluster: Server, kind: str) -> None:
    obj = injectable(kind, {"cert-manager.io/inject-ca-from": "default/web"})
    path = f"/apis/{obj['apiVersion']}/{kind.lower()}s/things.example.com"
    assert cluster.request("PATCH", f"{path}?fieldManager=helm", obj, content_type=APPLY).code == 201
    assert bundles(cluster, kind) == {None}
    settle(cluster, SELF_SIGNED, certificate(privateKey=FAST))
    first = {b64encode(files(cluster)["ca.crt"]).decode()}
    assert bundles(cluster, kind) == first

    upgraded = cluster.request("PATCH", f"{path}?fieldManager=helm", obj, content_type=APPLY).body
    assert "caBundle" in str(upgraded.get("webhooks") or upgraded["spec"])
    obj["metadata"]["resourceVersion"] = upgraded["metadata"]["resourceVersion"]
    assert cluster.request("PUT", path, obj).code == 200
    assert bundles(cluster, kind) == first

    cluster.delete("Secret", "web")
    assert bundles(cluster, kind) == {b64encode(files(cluster)["ca.crt"]).decode()} != first


def test_a_secret_must_allow_direct_injection(cluster: Server) -> None:
    kind = "ValidatingWebhookConfiguration"
    configuration = injectable(kind, {"cert-manager.io/inject-ca-from-secret": "default/web"})
    settle(cluster, SELF_SIGNED, certificate(privateKey=FAST), configuration)
    assert bundles(cluster, kind) == {None}
    cluster.patch("Secret", "web", {"metadata": {"annotations": {"cert-manager.io/allow-direct-injection": "true"}}})
    assert bundles(cluster, kind) == {b64encode(files(cluster)["ca.crt"]).decode()}
