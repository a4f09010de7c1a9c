"""CertificateSigningRequests."""

import base64

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding

from tests.support.apiserver.registry import MERGE
from tests.support.apiserver.resources import create_errors

KIND = "CertificateSigningRequest"


def request_for(subject):
    builder = x509.CertificateSigningRequestBuilder().subject_name(x509.Name.from_rfc4514_string(subject))
    return base64.b64encode(builder.sign(Ed25519PrivateKey.generate(), None).public_bytes(Encoding.PEM)).decode()


@pytest.fixture
def spec():
    return {"request": request_for("CN=a"), "signerName": "example.com/a", "usages": ["client auth"]}


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"request": "YQ=="}, "PEM block type must be CERTIFICATE REQUEST"),
        ({"usages": ["any", "any"]}, 'spec.usages[1]: Duplicate value: "any"'),
        ({"signerName": "example/a"}, "at least two segments"),
        ({"signerName": "example.com/A"}, 'validating label "A"'),
        ({"expirationSeconds": 599}, "less than 600 seconds"),
    ],
)
def test_rejects_an_invalid_spec(spec, fields, message):
    [error] = create_errors(KIND, {"spec": spec | fields})
    assert message in error


async def test_a_decision_needs_the_approval_subresource_and_is_final(objects, spec):
    await objects.create(KIND, spec=spec)
    status = {"conditions": [{"type": "Approved", "status": "True"}]}
    assert "may not add a condition" in (await objects.patch(KIND, status=status)).message
    assert (
        await objects.request("patch", KIND, "a", {"status": status}, type=MERGE, subresource="approval")
    ).code == 200
    assert "may not remove a condition" in (await objects.patch(KIND, status={"conditions": []})).message


async def test_client_certificates_for_masters_cannot_be_requested(objects, spec):
    masters = {"request": request_for("CN=a,O=system:masters"), "signerName": "kubernetes.io/kube-apiserver-client"}
    assert "system:masters group is not allowed" in (await objects.dry_run(KIND, spec=spec | masters)).message
    created = await objects.create(KIND, spec=spec)
    assert (await objects.patch(KIND, spec=masters)).body["spec"] == created["spec"]
