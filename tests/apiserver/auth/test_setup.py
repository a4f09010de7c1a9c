"""The options of `Server` for authentication and authorization act as kube-apiserver's flags of the same names."""

import json
import subprocess
import sys
from contextlib import closing

import pytest

from crdkit.apiserver.auth.service_accounts.keys import generate_key
from crdkit.options.declarations import OPTIONS
from crdkit.options.syntax import BOOLEAN, BOOLEANS
from crdkit.testing import Server
from scripts.compat import issuer
from scripts.compat.case_files import CASES, load_cases, substitute
from scripts.compat.recorded import DEFAULT_VERSION
from scripts.compat.runner import CaseRun, Target, write_files
from scripts.compat.webhooks import WebhookServer
from scripts.control_plane.processes import ADMIN_TOKEN, TOKENS
from scripts.support.client import Client

pytestmark = pytest.mark.safety

TOPICS = ("flags/authentication/", "flags/authorization/")
RECORDED = [case for topic in TOPICS for case in load_cases(CASES, "flags", topic)]
BY_FLAG = {f"--{option.upstream_name}" if option.upstream_name else option.flag: option for option in OPTIONS.values()}
WHOAMI = "/apis/authentication.k8s.io/v1/selfsubjectreviews"


@pytest.fixture
def webhooks(tmp_path):
    with closing(WebhookServer()) as server:
        server.publish_files(tmp_path)
        yield server


def keywords(spec, directory):
    """Return the keywords of `Server` for the server of a recorded case."""
    write_files(directory, {**spec.get("files", {}), "sa.key": generate_key().decode()})
    texts = {} if "without" in spec else {"--authorization-mode": ["RBAC"]}
    for flag in spec["flags"]:
        name, _, value = flag.partition("=")
        texts.setdefault(name, []).append(value or "true")
    if not {"--authorization-mode", "--authorization-config"} & texts.keys():
        texts["--authorization-mode"] = ["AlwaysAllow"]
    values = {"token_file": TOKENS, "service_account_signing_key_file": directory / "sa.key", "controllers": False}
    for flag, items in texts.items():
        syntax = BY_FLAG[flag].syntax
        text = items if syntax.collection else ",".join(items)
        values[BY_FLAG[flag].name] = BOOLEANS[text] if syntax is BOOLEAN else syntax.parse(text)
    return values


@pytest.mark.parametrize("case", RECORDED, ids=lambda case: case.key.removeprefix("flags/"))
def test_recorded_case(case, webhooks, tmp_path):
    options = keywords(substitute(case.spec["server"], webhooks.variables), tmp_path)
    start, *expected = case.recorded[DEFAULT_VERSION]
    if not start["started"]:
        with pytest.raises(ValueError, match=r"^(auth|anonymous|oidc|service_account)"), Server(**options):
            pass
        return
    with Server(**options) as server, closing(Client(server.url, ADMIN_TOKEN)) as client:
        assert CaseRun(Target(server.url, ADMIN_TOKEN, "", sleeps=False), case, webhooks, client).run() == expected


def user_of(server, token):
    with closing(Client(server.url, token)) as client:
        response = client.request("POST", WHOAMI, b"{}", {"Content-Type": "application/json"})
    return response.body["status"]["userInfo"]["username"] if response.status == 201 else response.status


def test_a_reset_forgets_the_webhooks_responses(webhooks, tmp_path):
    cluster = {"server": f"{webhooks.variables['WEBHOOK']}/review", "certificate-authority": "ca.pem"}
    (tmp_path / "hook").write_text(json.dumps({"clusters": [{"cluster": cluster}]}))
    with Server(authentication_token_webhook_config_file=tmp_path / "hook") as server:
        assert [user_of(server, "hook/counted"), user_of(server, "hook/counted")] == [401, 401]
        server.reset()
        assert user_of(server, "hook/counted") == "2"


def test_an_address_in_a_token_is_never_called(webhooks, tmp_path, caplog):
    url = f"{webhooks.variables['WEBHOOK']}/issuer/a"
    elsewhere = {"_claim_names": {"teams": "a"}, "_claim_sources": {"a": {"endpoint": f"{url}/../../review"}}}
    options = {"oidc_issuer_url": url, "oidc_client_id": "app", "oidc_ca_file": tmp_path / "ca.pem"}
    with Server(**options, oidc_groups_claim="teams") as server:
        assert user_of(server, issuer.sign({"iss": url, "aud": "app", "sub": "a"})) == f"{url}#a"
        assert user_of(server, issuer.sign({"iss": url, "aud": "app", "sub": "a", **elsewhere})) == 401
    assert "crdkit does not fetch them" in caplog.text
    assert not webhooks.calls


@pytest.mark.parametrize("user", [{"exec": {"command": "touch"}}, {"auth-provider": {"name": "oidc"}}, {"as": "a"}])
def test_credentials_that_cannot_be_sent_stop_the_start(user, tmp_path):
    config = {"clusters": [{"cluster": {"server": "https://127.0.0.1:1"}}], "users": [{"user": user}]}
    (tmp_path / "hook").write_text(json.dumps(config))
    options = {"authorization_mode": "Webhook", "authorization_webhook_config_file": tmp_path / "hook"}
    with pytest.raises(ValueError, match="supports only a token"), Server(**options):
        pass


def test_a_server_without_these_options_imports_none_of_their_code():
    program = "import sys, crdkit.testing\nwith crdkit.testing.Server(): print(*sys.modules)"
    modules = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True).stdout.split()
    optional = ("oidc", "authorizers", "tokens", "expressions", "review_webhook", "expiring_cache")
    prefixes = (*(f"crdkit.apiserver.auth.{name}" for name in optional), "crdkit.apiserver.config_files")
    assert [name for name in modules if name.startswith(prefixes)] == []
