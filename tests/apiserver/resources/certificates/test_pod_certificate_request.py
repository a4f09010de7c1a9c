"""PodCertificateRequests are validated and signed as in Kubernetes 1.37.2."""

import base64
from datetime import UTC, datetime, timedelta

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec, ed448, padding, rsa
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from crdkit.apimachinery.meta.version import V1_37
from crdkit.apimachinery.scheme.runtime_config import configure
from crdkit.apiserver.auth.access_control import AccessControl
from tests.support.apiserver.permissions import AllowOnly
from tests.support.apiserver.registry import MERGE

pytestmark = pytest.mark.parametrize("kube", [configure(V1_37, {}, {"api/beta": True}, pytest.fail)])
BETA = {"of": ("certificates.k8s.io", "v1beta1", "podcertificaterequests"), "namespace": "default"}
KIND = "PodCertificateRequest"
KEY = ec.generate_private_key(ec.SECP256R1())
NAME = x509.Name.from_rfc4514_string("CN=subject")
PAST = "2020-01-01T00:00:00Z"


def stub(key=KEY):
    algorithm = None if isinstance(key, ed448.Ed448PrivateKey) else SHA256()
    return x509.CertificateSigningRequestBuilder(NAME).sign(key, algorithm).public_bytes(Encoding.DER)


def spec(request=None, **fields):
    names = dict.fromkeys(("podName", "podUID", "serviceAccountName", "serviceAccountUID", "nodeName", "nodeUID"), "a")
    encoded = base64.b64encode(request or stub()).decode()
    return names | {"signerName": "example.com/a", "stubPKCS10Request": encoded} | fields


def conditions(*types, status="True"):
    return [{"type": name, "status": status, "reason": "A", "lastTransitionTime": PAST} for name in types]


def issued(key=KEY, age=0, minutes=60, **fields):
    start = datetime.now(UTC).replace(microsecond=0) - timedelta(minutes=age)
    end = start + timedelta(minutes=minutes)
    certificate = x509.CertificateBuilder(NAME, NAME, key.public_key(), 1, start, end).sign(KEY, SHA256())
    return {
        "conditions": conditions("Issued"),
        "certificateChain": certificate.public_bytes(Encoding.PEM).decode(),
        "notBefore": start.isoformat(),
        "beginRefreshAt": (start + timedelta(minutes=10)).isoformat(),
        "notAfter": end.isoformat(),
    } | fields


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        (dict.fromkeys(spec()), "exactly one of (stubPKCS10Request) or"),
        ({"podUID": "a" * 129}, "spec.podUID: Too long"),
        ({"unverifiedUserAnnotations": {"a": "b"}}, "must be a domain-prefixed key"),
        ({"maxExpirationSeconds": 3599}, "must be in the range [3600, 7862400]"),
        ({"maxExpirationSeconds": 86401, "signerName": "kubernetes.io/a"}, "must be in the range [3600, 86400]"),
        ({"request": b"a"}, "must be a valid PKCS#10 CSR"),
        ({"request": b"a" * 10241}, "may not be more than 10240 bytes"),
        ({"request": stub().replace(b"subject", b"changed")}, "invalid signature"),
        ({"request": stub(ec.generate_private_key(ec.SECP224R1()))}, '"curve P-224"'),
        ({"request": stub(rsa.generate_private_key(65537, 2048))}, '"2048-bit modulus"'),
        ({"request": stub(ed448.Ed448PrivateKey.generate())}, "unknown public key type"),
    ],
)
async def test_invalid_spec(objects, fields, message):
    assert message in (await objects.dry_run(KIND, spec=spec(**fields))).message


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"conditions": []}, "status is immutable unless transitioning"),
        ({"conditions": conditions("Other")}, "status.conditions.[0].type: Unsupported value"),
        ({"conditions": conditions("Issued", "Denied")}, "at most one condition"),
        ({"conditions": conditions("Issued", status="False")}, 'supported values: "True"'),
        ({"conditions": conditions("Denied")}, "non-condition status fields must be empty"),
        ({"certificateChain": ""}, "must contain at least one certificate"),
        ({"certificateChain": "a" * 102401}, "may not be more than 102400 bytes"),
        ({"certificateChain": "-----BEGIN A-----\nYQ==\n-----END A-----\n"}, "entirely of CERTIFICATE PEM blocks"),
        ({"certificateChain": "-----BEGIN CERTIFICATE-----\nYQ==\n-----END CERTIFICATE-----\n"}, "does not parse"),
        ({"key": ec.generate_private_key(ec.SECP256R1())}, "not issued to the requested public key"),
        ({"notAfter": None, "beginRefreshAt": None}, "status.notAfter: Required value"),
        ({"notBefore": PAST}, "the NotBefore time encoded"),
        ({"notAfter": PAST}, "the NotAfter time encoded"),
        ({"age": 6}, "within 5 minutes"),
        ({"minutes": 59}, "3540000000000: leaf certificate lifetime must be >= 1 hour"),
        ({"minutes": 1441}, "<= spec.maxExpirationSeconds (86400)"),
        ({"beginRefreshAt": PAST}, "10 minutes after status.notBefore"),
        ({"beginRefreshAt": "2999-01-01T00:00:00Z"}, "10 minutes before status.notAfter"),
    ],
)
async def test_invalid_status(objects, fields, message):
    await objects.create(KIND, spec=spec())
    assert message in (await objects.patch(KIND, status=issued(**fields))).message


async def test_spec_and_outcome_are_immutable(objects):
    await objects.create(KIND, spec=spec())
    assert "field is immutable" in (await objects.patch(KIND, spec={"podName": "B"})).message
    assert (await objects.patch(KIND, status=issued())).code == 200
    assert (await objects.patch(KIND, status={})).code == 200
    assert (await objects.patch(KIND, metadata={"labels": {"a": "b"}})).code == 200
    assert "immutable after" in (await objects.patch(KIND, status=issued(minutes=70))).message


async def test_status_needs_the_sign_permission(objects, registry):
    await objects.create(KIND, spec=spec())
    denial = {"conditions": conditions("Denied")}
    registry.access_control = AccessControl(AllowOnly("sign signers example.com/other"))
    assert 'not permitted to "sign" for signer "example.com/a"' in (await objects.patch(KIND, status=denial)).message
    registry.access_control = AccessControl(AllowOnly("sign signers example.com/*"))
    assert (await objects.patch(KIND, status=denial)).code == 200


async def create_with_proof(api, key=KEY, signed=b"a", **fields):
    """Create a request in the form of v1beta1, which has a public key and its signature of the pod's UID."""
    pss = padding.PSS(padding.MGF1(SHA256()), padding.PSS.MAX_LENGTH)
    by_type = {rsa.RSAPrivateKey: (pss, SHA256()), ec.EllipticCurvePrivateKey: (ec.ECDSA(SHA256()),)}
    proof = key.sign(signed, *next((it for key_type, it in by_type.items() if isinstance(key, key_type)), ()))
    public = key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    values = {"pkixPublicKey": public, "proofOfPossession": proof, "stubPKCS10Request": b""} | fields
    body = {
        "metadata": {"name": "a"},
        "spec": spec(**{name: base64.b64encode(it).decode() for name, it in values.items()}),
    }
    return await api.request("create", body=body, **BETA)


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"signed": b"b"}, "could not verify proof-of-possession"),
        ({"signed": b"b", "key": rsa.generate_private_key(65537, 3072)}, "could not verify proof-of-possession"),
        ({"proofOfPossession": b"a" * 10241}, "spec.proofOfPossession: Too long"),
        ({"key": ec.generate_private_key(ec.SECP224R1())}, "must use curve P256 or P384"),
        ({"key": ed448.Ed448PrivateKey.generate()}, "unknown public key type"),
    ],
)
async def test_invalid_proof(api, fields, message):
    assert message in (await create_with_proof(api, **fields)).message


async def test_only_v1beta1_shows_and_checks_the_key_of_a_proof(api, objects):
    assert "pkixPublicKey" in (await create_with_proof(api)).body["spec"]
    assert "pkixPublicKey" not in (await objects.get(KIND))["spec"]
    status = {"status": issued(ec.generate_private_key(ec.SECP256R1()))}
    response = await api.request("patch", "a", status, subresource="status", type=MERGE, **BETA)
    assert "not issued to the requested public key" in response.message
    assert (await objects.patch(KIND, status=issued())).code == 200
