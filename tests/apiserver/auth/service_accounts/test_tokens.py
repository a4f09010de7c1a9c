"""Issuing and validating ServiceAccount tokens."""

import asyncio
import time
from pathlib import Path

import jwt
import pytest
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat
from jwt.utils import base64url_encode

from crdkit.apiserver.auth.service_accounts.key_source import KeySource
from crdkit.apiserver.auth.service_accounts.tokens import ServiceAccountTokens
from crdkit.apiserver.auth.token_reviews import InvalidToken
from tests.support.apiserver.registry import Api, Json, api, kube, registry

__all__ = ["api", "kube", "registry"]

AUDIENCES = ["api"]


def authority(api: Api, *key_files: Json, issuer: str = "us", skew: float = 0) -> ServiceAccountTokens:
    cache = api.registry.cache
    return ServiceAccountTokens(cache, KeySource(cache, *key_files), [issuer], lambda: time.time() + skew)


async def create(api: Api, plural: str, **metadata: Json) -> Json:
    body = {"metadata": {"name": "a", **metadata}}
    return (await api.request("create", body=body, of=("", "v1", plural), namespace="default")).body["metadata"]


async def delete(api: Api, plural: str) -> None:
    assert (await api.request("delete", "a", of=("", "v1", plural), namespace="default")).code == 200


async def issue(tokens: ServiceAccountTokens, account: Json, **bound: Json) -> str:
    return (await tokens.issue(account, bound, AUDIENCES, 600))["token"]


@pytest.fixture
async def account(api: Api) -> Json:
    return await create(api, "serviceaccounts")


async def test_servers_that_race_for_the_first_token_share_one_key(api: Api, account: Json) -> None:
    for token in await asyncio.gather(*(issue(authority(api), account) for _ in range(3))):
        user, audiences = authority(api).authenticate(token, ["other", "api"])
        assert (user.name, user.uid, audiences) == ("system:serviceaccount:default:a", account["uid"], ["api"])


@pytest.mark.parametrize(
    ("options", "audience", "message"),
    [
        ({"skew": 700}, "api", "has expired"),
        ({"skew": -100}, "api", "not valid yet"),
        ({}, "vault", "invalid for the target audiences"),
        ({"issuer": "them"}, "api", "^$"),
    ],
)
async def test_claims_are_checked(api: Api, account: Json, options: Json, audience: str, message: str) -> None:
    token = await issue(authority(api), account)
    with pytest.raises(InvalidToken, match=message):
        authority(api, **options).authenticate(token, [audience])


@pytest.mark.parametrize("plural", ["serviceaccounts", "secrets"])
async def test_deleting_the_account_or_bound_object_invalidates_a_token(api: Api, account: Json, plural: str) -> None:
    tokens = authority(api)
    token = await issue(tokens, account, Secret=await create(api, "secrets"))
    assert tokens.authenticate(token, AUDIENCES)
    await delete(api, plural)
    with pytest.raises(InvalidToken, match=r"not found|invalidated"):
        tokens.authenticate(token, AUDIENCES)
    await create(api, plural)
    with pytest.raises(InvalidToken, match="does not match"):
        tokens.authenticate(token, AUDIENCES)


async def test_a_finalizer_keeps_a_token_valid_for_only_a_minute(api: Api) -> None:
    token = await issue(authority(api), await create(api, "serviceaccounts", finalizers=["example.com/hold"]))
    await delete(api, "serviceaccounts")
    assert authority(api).authenticate(token, AUDIENCES)
    with pytest.raises(InvalidToken, match="invalidated"):
        authority(api, skew=90).authenticate(token, AUDIENCES)


async def test_forged_and_malformed_tokens_are_rejected(api: Api, account: Json) -> None:
    tokens = authority(api)
    claims = jwt.decode(await issue(tokens, account), options={"verify_signature": False})
    other_key = jwt.algorithms.ECAlgorithm.to_jwk(ec.generate_private_key(ec.SECP256R1()), as_dict=True)
    headers = (b"[" * 50_000, b"[]", b'{"alg":[]}', b'{"alg":"ES256","crit":[{}]}', b'{"alg":"ES256","b64":false}')
    for token in (
        jwt.encode(claims, None, "none"),
        jwt.encode(claims, jwt.PyJWK({"kty": "oct", "k": "x" * 44}), "HS256"),
        jwt.encode(claims, jwt.PyJWK(other_key), "ES256"),
        tokens.keys.current().sign({"iss": "us"}),
        "\udcff..",
        *(f"{base64url_encode(header).decode()}.e30.e30" for header in headers),
    ):
        with pytest.raises(InvalidToken):
            tokens.authenticate(token, AUDIENCES)


@pytest.mark.slow
async def test_keys_can_come_from_files(api: Api, account: Json, tmp_path: Path) -> None:
    key, private, public = rsa.generate_private_key(65537, 2048), tmp_path / "sa.key", tmp_path / "sa.pub"
    private.write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption()))
    public.write_bytes(key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo))
    token = await issue(authority(api, private), account)
    assert authority(api, None, [public]).authenticate(token, AUDIENCES)
    with pytest.raises(InvalidToken):
        authority(api).authenticate(token, AUDIENCES)
    with pytest.raises(OSError, match="no RSA or ECDSA private key found"):
        authority(api, public)
