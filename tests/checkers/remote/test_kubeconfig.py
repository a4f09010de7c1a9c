"""Finding, merging and reading kubeconfig files."""

import json
from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.remote.kubeconfig import ConfigError, default_paths, find_context, load_context
from tests.support.kubeconfigs import write_kubeconfig

Json = Any
GROUP = "client.authentication.k8s.io"
CLUSTER = {"server": "https://a"}


@pytest.mark.parametrize(
    ("cluster", "user", "message"),
    [
        ({}, {}, "cannot use context 'x': its cluster has no server URL"),
        ("a", {}, "cluster must be a map"),
        (CLUSTER, {"token": 1}, "token must be a string"),
        (CLUSTER, {"as-groups": [1]}, "as-groups must be a list of strings"),
        (CLUSTER, {"as-user-extra": {"a": "b"}}, "a must be a list"),
        (CLUSTER, {"auth-provider": {"name": "oidc"}}, "auth-provider is not supported"),
        (CLUSTER, {"token": "a", "username": "b"}, "both a token and a username"),
        (CLUSTER, {"as-groups": ["a"]}, "but not as"),
        (CLUSTER, {"client-certificate": "a", "client-certificate-data": "YQ=="}, "both client-certificate and"),
        (CLUSTER, {"exec": {"command": "a"}}, "the apiVersion of its exec plugin must be"),
        (CLUSTER | {"certificate-authority": "missing"}, {}, "cannot read .*missing: No such file"),
        (CLUSTER | {"certificate-authority-data": "a"}, {}, "cannot use context 'x': Invalid base64"),
        (CLUSTER | {"certificate-authority-data": "YQ==", "insecure-skip-tls-verify": True}, {}, "has both"),
    ],
)
def test_unusable_kubeconfig(tmp_path, cluster, user, message):
    with pytest.raises(ConfigError, match=message):
        load_context([write_kubeconfig(tmp_path, cluster, user)])


@pytest.mark.parametrize("server", ["a:1", "http://a:1"])
def test_no_credentials_are_sent_without_tls(tmp_path, server):
    cluster = {"server": server, "insecure-skip-tls-verify": True}
    context = load_context([write_kubeconfig(tmp_path, cluster, {"token": "secret", "as": "ann"})])
    assert (context.cluster.server, context.user.token, context.impersonation.user) == ("http://a:1", "", "ann")


def test_identity_token_of_oidc_is_the_bearer_token(tmp_path):
    user = {"auth-provider": {"name": "oidc", "config": {"id-token": "a.b.c"}}}
    assert load_context([write_kubeconfig(tmp_path, CLUSTER, user)]).user.token == "a.b.c"


@pytest.mark.parametrize(("is_trusted", "directory"), [(False, Path("/")), (True, Path.cwd())])
def test_a_plugin_runs_in_the_working_directory_only_if_that_is_trusted(tmp_path, is_trusted, directory):
    path = write_kubeconfig(tmp_path, CLUSTER, {"exec": {"apiVersion": f"{GROUP}/v1", "command": "a"}})
    assert load_context([path], is_directory_trusted=is_trusted).user.plugin.directory == directory


def test_a_pod_supplies_what_no_kubeconfig_does(tmp_path, monkeypatch):
    for name, content in {"token": "t", "ca.crt": "ca", "namespace": "shop\n"}.items():
        (tmp_path / name).write_text(content)
    monkeypatch.setattr("crdkit.checkers.remote.kubeconfig.SERVICE_ACCOUNT", tmp_path)
    variables = {"KUBERNETES_SERVICE_HOST": "fd00::1", "KUBERNETES_SERVICE_PORT": "443", "POD_NAMESPACE": ""}
    for name, value in {**variables, "KUBECONFIG": str(tmp_path / "config")}.items():
        monkeypatch.setenv(name, value)

    context = find_context()
    assert (context.cluster.server, context.cluster.certificate_authority) == ("https://[fd00::1]:443", b"ca")
    assert (context.user.token_file, context.namespace) == (tmp_path / "token", "shop")
    with pytest.raises(ConfigError, match="cannot read"):
        find_context("named")

    write_kubeconfig(tmp_path, CLUSTER)
    assert (find_context().cluster.server, find_context().namespace) == ("https://a", "shop")


@pytest.mark.slow
def test_default_paths(monkeypatch, tmp_path):
    first, second = tmp_path / "a", tmp_path / "b"
    monkeypatch.setenv("KUBECONFIG", f"{first}::{second}")
    assert default_paths() == [first]
    second.touch()
    assert default_paths() == [second]
    first.touch()
    assert default_paths() == [first, second]
    monkeypatch.delenv("KUBECONFIG")
    monkeypatch.setenv("HOME", str(tmp_path))
    assert default_paths() == [tmp_path / ".kube" / "config"]


@pytest.mark.slow
def test_first_kubeconfig_wins_when_merging(tmp_path):
    def write_config(directory: str, config: Json) -> Path:
        path = tmp_path / directory / "config"
        path.parent.mkdir()
        path.write_text(json.dumps(config))
        return path

    paths = [
        write_config(
            "a",
            {
                "contexts": None,
                "clusters": [{"name": "c", "cluster": {"server": "https://first"}}],
                "current-context": "",
            },
        ),
        write_config(
            "b", {"contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}], "current-context": "x"}
        ),
        write_config(
            "c",
            {
                "clusters": [
                    {"name": "c", "cluster": {"server": "http://second"}},
                    {"name": "d", "cluster": {"server": "http://other"}},
                ],
                "contexts": [{"name": "x", "context": {"cluster": "d"}}, {"name": "y", "context": {"cluster": "d"}}],
                "users": [{"name": "u", "user": {"tokenFile": "token"}}],
                "current-context": "y",
            },
        ),
    ]
    config = load_context(paths)
    assert (config.cluster.server, config.user.token_file) == ("https://first", tmp_path / "c" / "token")
    assert load_context(paths, "y").cluster.server == "http://other"
    assert load_context(paths[::-1]).cluster.server == "http://other"
    with pytest.raises(ConfigError, match="the kubeconfig has no context named 'z'"):
        load_context(paths, "z")
    with pytest.raises(ConfigError, match="the kubeconfig has no current context"):
        load_context(paths[:1])


KUBECONFIG = """\
current-context: x
contexts:
- name: x
  context:
    cluster: c
    user: u
    namespace: shop
clusters:
- {name: c, cluster: {server: "https://a"}}
users:
- name: u
  user:
    as-groups:
    - a
    - b
"""


@pytest.mark.parametrize(
    ("old", "new", "error"),
    [
        ("shop", "123", "7: namespace must be a string"),
        ("shop", "no", "7: namespace must be a string"),
        ("context: x", "context: 1", "1: current-context must be a string"),
        ("name: u", "name: 1", "11: name must be a string"),
        ("- b", "- 1", "15: as-groups must be a list of strings"),
        ("users:", "- a\nusers:", "10: clusters[1] must be a map"),
        (KUBECONFIG, "# a\n- b", "2: a kubeconfig must be a map"),
    ],
)
def test_value_of_the_wrong_type_is_reported_with_its_file_and_line(tmp_path, old, new, error):
    (tmp_path / "empty").touch()
    (tmp_path / "config").write_text(KUBECONFIG.replace(old, new))
    with pytest.raises(ConfigError) as raised:
        load_context([tmp_path / "empty", tmp_path / "config"])
    assert str(raised.value) == f"cannot read {tmp_path / 'config'}:{error}"
