"""Takes manifests and charts through an installation and an update on a real server, as different users."""

import itertools
import json
from collections.abc import Iterable, Sequence
from pathlib import Path
from random import Random
from typing import Any, Final

from scripts.control_plane.processes import ADMIN_TOKEN, ControlPlane
from scripts.dry_run.spellings import spellings
from scripts.dry_run.verdicts import Programs, Tally
from scripts.fuzz.mutations import mutate_json

Manifest = dict[str, Any]

_SETTINGS: Final = ("CustomResourceDefinition", "Namespace", "PriorityClass", "RuntimeClass", "StorageClass")
"""crdkit applies these before the other files, and a dry run does not. So they are compared, and stored, first."""
_NOT_STORED: Final = ("APIService", "WebhookConfiguration", "AdmissionPolicy", "AdmissionPolicyBinding")
"""The ends of the kinds that would keep a server without pods from accepting other objects."""
_METHODS: Final = {"client-side": (), "server-side": ("--server-side",)}
_NAMESPACE: Final = "compared"
"""The namespace of each context, and the only one in which the developer has rights."""
_FILES_PER_PROCESS: Final = 1000


class Comparison:
    """Compares verdicts on a control plane, and counts them in ``tally``. Its files go into ``directory``."""

    def __init__(self, plane: ControlPlane, directory: Path, crdkit: Sequence[str], seed: int) -> None:
        self.tally = Tally()
        self._directory = directory
        self._seed = seed
        self._random = Random(seed)
        self._numbers = itertools.count()
        tokens = {"administrator": ADMIN_TOKEN, "developer": "alicetoken"}
        self._users = {name: Programs(crdkit, self._kubeconfig(plane, name, token)) for name, token in tokens.items()}
        self._admin = self._users["administrator"]
        rules = [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]
        self._store([_object("v1", "Namespace", _NAMESPACE)])
        self._store([_object("rbac.authorization.k8s.io/v1", "Role", "developer") | {"rules": rules}])
        self._admin.run("kubectl", "create", "rolebinding", "developer", "--role=developer", "--user=alice")

    def compare_spellings(self, count: int) -> None:
        """Compare the verdicts on many ways to write a ConfigMap."""
        files = [(f"spelling-{number}", content) for number, content in enumerate(spellings(self._seed, count))]
        for start in range(0, count, _FILES_PER_PROCESS):
            self._compare("a spelling", files[start : start + _FILES_PER_PROCESS], "administrator", "client-side")

    def compare_manifests(self, manifests: Sequence[Manifest]) -> None:
        """Compare the verdicts before the cluster has what the manifests need, then on creates, and on updates."""
        settings = [manifest for manifest in manifests if manifest["kind"] in _SETTINGS]
        others = [manifest for manifest in manifests if manifest["kind"] not in _SETTINGS]
        self._compare_objects("in an empty cluster", others, "administrator", "client-side")
        self._compare_objects("a cluster setting", settings, "administrator", "server-side")
        namespaces = {manifest["metadata"].get("namespace") for manifest in others} - {None}
        self._store([*map(_without_webhook, settings), *(_object("v1", "Namespace", name) for name in namespaces)])
        self._admin.run("kubectl", "wait", "--for=condition=NamesAccepted", "--timeout=1s", "--all", "crd")
        self._compare_objects("a create", others, "administrator", "server-side")
        # Without its namespace, a manifest is in that of the context.
        moved = [_without_namespace(each) for each in others if not each["kind"].endswith(_NOT_STORED)]
        self._store(moved)
        changed = [self._changed(manifest) for manifest in moved]
        for user, method in (
            ("administrator", "client-side"),
            ("administrator", "server-side"),
            ("developer", "client-side"),
        ):
            self._compare_objects("an update", changed, user, method)

    def compare_chart(self, chart: Path) -> None:
        """Compare the verdicts on an install and on an upgrade, and for each user.

        Helm's dry run sends no object to the server. If it passes, the real command decides.
        """
        values = self._directory / "no-values.yaml"
        values.write_text("{}\n")
        options = [f"--helm-values={values}", "--helm-option=--name-template=compared", "--helm-option=--no-hooks"]
        upgrade = ["helm", "upgrade", "--install", "--no-hooks", "compared", chart]
        for user in ("developer", "administrator", "administrator"):
            programs = self._users[user]
            ours = programs.crdkit_verdicts([chart], *options)[chart]
            real = programs.verdict(*upgrade, "--dry-run=server")
            if not real.error and user == "administrator":
                real = programs.verdict(*upgrade)
            self.tally.add(f"{chart}, as the {user}", real, ours)
        self._admin.run("helm", "uninstall", "--no-hooks", "compared")

    def _compare_objects(self, label: str, manifests: Iterable[Manifest], user: str, method: str) -> None:
        files = [(str(each["metadata"].get("name")), json.dumps(each).encode()) for each in manifests]
        self._compare(label, files, user, method)

    def _compare(self, label: str, files: Sequence[tuple[str, bytes]], user: str, method: str) -> None:
        """Compare the verdicts on some files, each given as the name of its object and its content."""
        if not files:
            return
        names = self._write(files)
        programs = self._users[user]
        real = programs.kubectl_verdicts(names, *_METHODS[method])
        ours = programs.crdkit_verdicts(list(names), f"--method={method}")
        for path in names:
            self.tally.add(f"{path} ({label}, {method}, as the {user})", real[path], ours[path])

    def _changed(self, manifest: Manifest) -> Manifest:
        """Return a manifest with a random change, which leaves it the same object."""
        fixed = {name: manifest[name] for name in ("apiVersion", "kind", "metadata")}
        body = {name: value for name, value in manifest.items() if name not in fixed}
        # crdkit also checks the CRDs that Crossplane would derive, which a dry run does not.
        is_changed = body and manifest["kind"] != "CompositeResourceDefinition"
        changed = mutate_json(self._random, body) if is_changed else body
        return changed | fixed if isinstance(changed, dict) and "\\ud800" not in json.dumps(changed) else manifest

    def _store(self, manifests: Sequence[Manifest]) -> None:
        """Apply the manifests that the server accepts."""
        if paths := list(self._write([("", json.dumps(manifest).encode()) for manifest in manifests])):
            self._admin.run("kubectl", "apply", "--server-side", "--filename", paths[0].parent)

    def _write(self, files: Sequence[tuple[str, bytes]]) -> dict[Path, str]:
        directory = self._directory / str(next(self._numbers))
        directory.mkdir()
        names = {}
        for number, (name, content) in enumerate(files):
            names[path := directory / f"{number:05}.yaml"] = name
            path.write_bytes(content)
        return names

    def _kubeconfig(self, plane: ControlPlane, name: str, token: str) -> Path:
        config = json.loads(plane.kubeconfig.read_text())
        config["users"][0]["user"]["token"] = token
        config["contexts"][0]["context"]["namespace"] = _NAMESPACE
        (path := self._directory / f"{name}.kubeconfig").write_text(json.dumps(config))
        path.chmod(0o600)  # Helm warns otherwise.
        return path


def _object(api_version: str, kind: str, name: str) -> Manifest:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}}


def _without_namespace(manifest: Manifest) -> Manifest:
    return manifest | {"metadata": {name: value for name, value in manifest["metadata"].items() if name != "namespace"}}


def _without_webhook(manifest: Manifest) -> Manifest:
    """Return a CRD without its conversion webhook, which nothing serves and which crdkit never calls."""
    if manifest["kind"] != "CustomResourceDefinition":
        return manifest
    return manifest | {"spec": {name: value for name, value in manifest["spec"].items() if name != "conversion"}}
