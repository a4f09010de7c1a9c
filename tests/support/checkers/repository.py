"""Builders for small repositories, and shortcuts for reading them."""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests import loading
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.render.result import Manifests

needs_links = pytest.mark.skipif(sys.platform == "win32", reason="needs symbolic links")


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Run the test in an empty directory, beside a file named ``token`` that must not be read."""
    (tmp_path / "project").mkdir()
    (tmp_path / "token").write_text("s3cret")
    monkeypatch.chdir(tmp_path / "project")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))


def write(files: dict[str, object]) -> None:
    for name, content in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(content if isinstance(content, str) else json.dumps(content, indent=1))


def stream(*values: object) -> str:
    """Return a YAML file in which the nth value is on line 3n."""
    return "".join(f"---\n# {number}\n{json.dumps(value)}\n" for number, value in enumerate(values, 1))


def commit() -> None:
    """Commit all files, with the tag ``old``."""
    for command in ("init -q", "add -A", "-c user.name=a -c user.email=a@example.com commit -qm a", "tag -f old"):
        subprocess.run(["git", *command.split()], check=True, capture_output=True)


def load(*paths: str, **options: Any) -> Manifests:
    return loading.load(paths or ["."], ReadOptions(**options))


def objects(*paths: str, **options: Any) -> list[documents.Document]:
    """Return the objects at some paths, which must be free of errors."""
    return list(documents.parsed(load(*paths, **options).inputs))


def names(*paths: str, **options: Any) -> list[str]:
    return sorted(document.value["metadata"]["name"] for document in objects(*paths, **options))


def errors(manifests: Manifests) -> dict[str, str]:
    return {file: str(item) for file, item in manifests.inputs if isinstance(item, documents.DocumentError)}


def obj(kind: str, name: str, api_version: str = "v1", **fields: Any) -> dict[str, Any]:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name} | fields.pop("metadata", {}), **fields}


def config_map(name: str, /, **data: str) -> dict[str, Any]:
    return obj("ConfigMap", name, data=data)


def namespace(level: str) -> dict[str, Any]:
    return obj("Namespace", "shop", metadata={"labels": {"pod-security.kubernetes.io/enforce": level}})


def deployment(replicas: object = 1, app: str = "a", **container: Any) -> dict[str, Any]:
    template = {
        "metadata": {"labels": {"app": app}},
        "spec": {"containers": [{"name": "a", "image": "a", **container}]},
    }
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": app}}, "template": template}
    return obj("Deployment", "a", "apps/v1", spec=spec)


def flux(path: str, **spec: Any) -> dict[str, Any]:
    return obj("Kustomization", path.replace("/", "-"), "kustomize.toolkit.fluxcd.io/v1", spec={"path": path, **spec})


HOST_POD = obj(
    "Pod", "a", metadata={"namespace": "shop"}, spec={"hostNetwork": True, "containers": [{"name": "a", "image": "a"}]}
)


def deployed(kind: str = "Service", /, *paths: str, **options: Any) -> list[dict[str, Any]]:
    """Return the objects of a kind as validation renders them, which must give no errors."""
    return [it.value for it in objects(*paths, is_validation=True, **options) if it.value["kind"] == kind]


def outcome(*paths: str, **options: Any) -> str:
    """Return the errors, or else the reasons for what is not rendered, as validation renders the input."""
    manifests = load(*paths, is_validation=True, **options)
    return "\n".join([f"error: {message}" for message in errors(manifests).values()] or unrendered(manifests))


def unrendered(manifests: Manifests) -> list[str]:
    return [str(entry.cause) for entry in manifests.unrendered]


def skipped(manifests: Manifests) -> dict[str, str]:
    return {file: cause.detail or str(cause) for file, cause in manifests.skipped.items()}


def git(*commands: str) -> None:
    for command in commands:
        subprocess.run(["git", *command.split()], check=True, capture_output=True)
