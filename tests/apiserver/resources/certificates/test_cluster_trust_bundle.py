"""ClusterTrustBundles."""

from datetime import UTC, datetime

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding

from crdkit.apimachinery.meta.version import V1_37
from crdkit.apiserver.auth.access_control import AccessControl
from tests.support.apiserver.permissions import AllowOnly

KIND = "ClusterTrustBundle"
NAME = "example.com:a:b"
pytestmark = pytest.mark.parametrize("kube", [V1_37], ids=str)


def certificate(*, ca=True):
    key = Ed25519PrivateKey.generate()
    name = x509.Name.from_rfc4514_string("CN=a")
    now = datetime.now(UTC)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now, now)
    builder = builder.add_extension(x509.BasicConstraints(ca, None), critical=True)
    return builder.sign(key, None).public_bytes(Encoding.PEM).decode()


async def test_anchors_must_be_distinct_authorities(objects):
    leaf = await objects.dry_run(KIND, spec={"trustBundle": certificate() + certificate(ca=False)})
    assert leaf.message.endswith("entry 1 does not have the CA bit set")
    repeated = await objects.dry_run(KIND, spec={"trustBundle": certificate() * 2})
    assert repeated.message.endswith("duplicate trust anchor (indices [0 1])")


async def test_a_signers_bundle_needs_the_attest_permission(objects, registry):
    registry.access_control = AccessControl(AllowOnly("attest signers example.com/*"))
    await objects.create(KIND, NAME, spec={"signerName": "example.com/a", "trustBundle": certificate()})
    registry.access_control = AccessControl(AllowOnly("attest signers example.com/other"))
    changed = await objects.patch(KIND, NAME, spec={"trustBundle": certificate()})
    assert changed.message.endswith('forbidden: user not permitted to attest for signerName "example.com/a"')
    assert "field is immutable" in (await objects.patch(KIND, NAME, spec={"signerName": None})).message
    assert (await objects.patch(KIND, NAME, metadata={"finalizers": ["example.com/a"]})).code == 200
    assert (await objects.dry_run(KIND, spec={"trustBundle": certificate()})).code == 201
