"""Find and merge kubeconfig files as kubectl does; lightkube reads only a single file.

See https://kubernetes.io/docs/concepts/configuration/organize-cluster-access-kubeconfig/#merging-kubeconfig-files.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from lightkube import ConfigError, KubeConfig, SingleConfig

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.gocompat.yaml import YamlError
from crdkit.apimachinery.meta.types import JsonObject

_PATH_FIELDS: Final = ("certificate-authority", "client-certificate", "client-key", "tokenFile")
# lightkube would silently ignore these, and then connect by another route or act as another user.
_UNSUPPORTED_FIELDS: Final = ("proxy-url", "tls-server-name", "as", "as-uid", "as-groups", "as-user-extra")
_EXEC_GROUP: Final = "client.authentication.k8s.io"


def default_paths() -> list[Path]:
    """Return the kubeconfig files to read: the existing ones in ``KUBECONFIG``, or by default ``~/.kube/config``.

    If ``KUBECONFIG`` lists only missing files, the first is returned, so that reading it reports the mistake.
    """
    paths = [Path(part) for part in os.environ.get("KUBECONFIG", "").split(os.pathsep) if part]
    return [path for path in paths if path.exists()] or paths[:1] or [Path.home() / ".kube" / "config"]


def load_context(paths: Sequence[Path], context_name: str | None = None) -> SingleConfig:
    """Return the cluster and user of a context, by default the current one. Raises lightkube's `ConfigError`."""
    files = {path.absolute(): _read(path) for path in paths}
    name = context_name or next(filter(None, (file.get("current-context") for file in files.values())), None)
    if not name:
        raise ConfigError("the kubeconfig has no current context; select one with --context")
    try:
        context = _find(files, "context", name)
        cluster = _find(files, "cluster", context.get("cluster", ""))
        user = _find(files, "user", context["user"]) if context.get("user") else {}
        if not cluster.get("server", "").startswith(("https://", "http://")):
            raise ConfigError(f"the cluster of context {name!r} has no server URL")
        if "exec" in user:
            user["exec"] = _adapt_exec(user["exec"], cluster)
        entries = {"cluster": cluster, "user": user, "context": {**context, "cluster": name, "user": name}}
        merged = KubeConfig.from_dict({f"{kind}s": [{"name": name, kind: entry}] for kind, entry in entries.items()})
    except (AttributeError, TypeError, ValueError) as error:
        raise ConfigError(f"context {name!r} of the kubeconfig is malformed: {error}") from error
    config = merged.get(name)
    assert config is not None
    return config


def _read(path: Path) -> JsonObject:
    try:
        config = yaml.decode(path.read_bytes())[0] or {}
    except OSError as error:
        raise ConfigError(f"cannot read {path}: {error.strerror}") from error
    except YamlError as error:
        raise ConfigError(f"cannot read {path}: {error}") from error
    if not isinstance(config, dict):
        raise ConfigError(f"{path} is not a kubeconfig")
    return config


def _find(files: Mapping[Path, JsonObject], kind: str, name: str) -> JsonObject:
    """Look up a kubeconfig entry by name, and return its non-empty settings. The first file that has it wins.

    ``kind`` is ``cluster``, ``user`` or ``context``. Raises `ConfigError` if the entry is missing or has unsupported
    settings.
    """
    for path, file in files.items():
        for entry in file.get(f"{kind}s") or ():
            if entry.get("name") == name:
                fields = {key: value for key, value in (entry.get(kind) or {}).items() if value}
                if unsupported := [key for key in _UNSUPPORTED_FIELDS if key in fields]:
                    raise ConfigError(f"{kind} {name!r} has unsupported settings: {', '.join(unsupported)}")
                return _resolve_paths(fields, path.parent)
    raise ConfigError(f"the kubeconfig has no {kind} named {name!r}")


def _resolve_paths(fields: JsonObject, directory: Path) -> JsonObject:
    resolved = fields | {key: str(directory / fields[key]) for key in _PATH_FIELDS if key in fields}
    command = fields.get("exec", {}).get("command", "")
    if os.sep in command:  # a bare name is looked up in PATH
        resolved["exec"] = {**fields["exec"], "command": str(directory / command)}
    return resolved


def _adapt_exec(plugin: JsonObject, cluster: JsonObject) -> JsonObject:
    """Rewrite a kubeconfig's ``exec`` credential plugin entry so that the lightkube client library can run it.

    lightkube neither sets ``KUBERNETES_EXEC_INFO`` nor knows the v1 API. The entry therefore sets that variable
    itself, and presents a v1 plugin as v1beta1, which returns its token in the same way.
    """
    version = plugin.get("apiVersion")
    spec: JsonObject = {"interactive": False}
    if plugin.get("provideClusterInfo"):
        spec["cluster"] = cluster
    info = json.encode({"kind": "ExecCredential", "apiVersion": version, "spec": spec}).decode()
    return plugin | {
        "apiVersion": f"{_EXEC_GROUP}/v1beta1" if version == f"{_EXEC_GROUP}/v1" else version,
        "env": [*(plugin.get("env") or ()), {"name": "KUBERNETES_EXEC_INFO", "value": info}],
    }
