"""Client certificate authentication."""

from crdkit.apiserver.auth.certificates import user_from_certificate
from crdkit.apiserver.auth.user import User

EMPTY_SHA256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"


def test_the_common_name_is_the_user_and_organizations_are_groups() -> None:
    subject = ((("organizationName", "dev"),), (("organizationName", "ops"),), (("commonName", "carol"),))
    extra = {"authentication.kubernetes.io/credential-id": (f"X509SHA256={EMPTY_SHA256}",)}
    assert user_from_certificate({"subject": subject}, b"") == User(
        "carol", ("dev", "ops", "system:authenticated"), "", extra
    )


def test_certificate_without_common_name_has_no_user() -> None:
    assert user_from_certificate({"subject": ((("organizationName", "dev"),),)}, b"other") is None
