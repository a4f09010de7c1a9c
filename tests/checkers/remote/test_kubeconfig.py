"""Finding, merging and reading kubeconfig files."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.remote.kubeconfig import ConfigError, default_paths, load_context
from tests.support.kubeconfigs import write_kubeconfig

Json = Any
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
        (CLUSTER, {"exec": {"command": "a"}}, "the apiVersion of its exec plugin must be"),
        (CLUSTER | {"certificate-authority": "missing"}, {}, "cannot read .*missing: No such file"),
        (CLUSTER | {"certificate-authority-data": "a"}, {}, "cannot use context 'x': Invalid base64"),
        (CLUSTER | {"certificate-authority-data": "YQ==", "insecure-skip-tls-verify": True}, {}, "has both"),
    ],
)
def test_unusable_kubeconfig(tmp_path, cluster, user, message):
    with pytest.raises(ConfigError, match=message):
        load_context([write_kubeconfig(tmp_path, cluster, user)])


@pytest.mark.parametrize(("settings", "scheme"), [({}, "http"), ({"insecure-skip-tls-verify": True}, "https")])
def test_server_without_a_scheme(tmp_path, settings, scheme):
    context = load_context([write_kubeconfig(tmp_path, {"server": "a:1"} | settings)])
    assert context.cluster.server == f"{scheme}://a:1"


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
                "clusters": [{"name": "c", "cluster": {"server": "http://first"}}],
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
    assert (config.cluster.server, config.user.token_file) == ("http://first", tmp_path / "c" / "token")
    assert load_context(paths, "y").cluster.server == "http://other"
    assert load_context(paths[::-1]).cluster.server == "http://other"
    with pytest.raises(ConfigError, match="the kubeconfig has no context named 'z'"):
        load_context(paths, "z")
    with pytest.raises(ConfigError, match="the kubeconfig has no current context"):
        load_context(paths[:1])
