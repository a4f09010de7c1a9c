"""ServiceAccount tokens across restarts and servers."""

import asyncio
import sys
from dataclasses import replace
from pathlib import Path

import jwt
import pytest

from scripts.support.server_process import ServerProcess, server_process
from tests.support.connection import connected
from tests.support.e2e.server_pair import ServerPair

pytestmark = pytest.mark.slow

ACCOUNTS = "/api/v1/namespaces/default/serviceaccounts"


async def new_token(server: ServerProcess) -> str:
    async with connected(server) as connection:
        await connection.request_ok("POST", ACCOUNTS, {"metadata": {"name": "a"}})
        return (await connection.request_ok("POST", f"{ACCOUNTS}/a/token", {}))["status"]["token"]


async def status_codes(server: ServerProcess, token: str) -> list[int]:
    async with connected(replace(server, token=token)) as connection:
        return [(await connection.request("GET", path))[0] for path in ("/apis", ACCOUNTS)]


async def test_a_token_survives_a_restart_and_matches_the_published_key(tmp_path: Path) -> None:
    options = ("--http", "--service-account-issuer=https://issuer.example", "--api-audiences=one,two")
    with server_process(tmp_path, *options) as server:
        token = await new_token(server)
    with server_process(tmp_path, *options) as server:
        assert await status_codes(server, token) == [200, 403]
        async with connected(replace(server, token=token)) as connection:
            [key] = (await connection.request_ok("GET", "/openid/v1/jwks"))["keys"]
    assert "d" not in key
    assert jwt.decode(token, jwt.PyJWK(key), audience="two")["iss"] == "https://issuer.example"


async def test_servers_on_one_etcd_accept_each_others_tokens(servers: ServerPair) -> None:
    token = await new_token(servers.replicas["first"])
    assert await status_codes(servers.replicas["second"], token) == [200, 403]


async def test_a_token_survives_backup_and_restore(tmp_path: Path) -> None:
    with server_process(tmp_path / "old", "--http") as server:
        token = await new_token(server)
    for command, directory in (("backup", "old"), ("restore", "new")):
        arguments = ("storage", command, f"--data-dir={tmp_path / directory}", tmp_path / "backup")
        process = await asyncio.create_subprocess_exec(sys.executable, "-m", "crdkit", *arguments)
        assert await process.wait() == 0
    with server_process(tmp_path / "new", "--http") as server:
        assert await status_codes(server, token) == [200, 403]
