"""A CRD with two versions and a conversion webhook on a running server, for tests of the storage migration."""

import itertools
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from click.testing import CliRunner, Result

from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.remote.kubeconfig import load_context
from crdkit.cli.main import main
from scripts.support.crds import CRDS, MERGE, build_crd
from scripts.support.waiting import wait_until
from tests.support.conversion_webhook import Function, conversion_webhook
from tests.support.kubeconfigs import write_kubeconfig

Json = Any
APPLY = "application/apply-patch+yaml"
STRING = {"type": "string"}
INTEGER = {"type": "integer"}
BOOLEAN = {"type": "boolean"}
_numbers = itertools.count()


def struct(**properties: Json) -> Json:
    return {"type": "object", "properties": properties}


def keyed(key: str, **properties: Json) -> Json:
    items = struct(**{key: STRING}, **properties) | {"required": [key]}
    return {"type": "array", "items": items, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": [key]}


class Apps:
    """A CRD with the ``schemas`` of v1 and v2. A test can replace those, and ``function``, the webhook's code."""

    def __init__(self, client: Client, kubeconfig: Path, schemas: Json, function: Function) -> None:
        self.client = client
        self.kubeconfig = kubeconfig
        self.singular = f"app{next(_numbers)}"
        self.name = f"{self.singular}s.example.com"
        self.saved = kubeconfig.with_name(f"saved-{self.singular}")
        self.function = function
        self.conversion: Json = None
        self.schemas = schemas

    def manifest(self, storage: str, served: dict[str, bool]) -> Json:
        crd = build_crd(self.singular, {}, versions=tuple(served), storage=storage)
        for version in crd["spec"]["versions"]:
            version["schema"] = {"openAPIV3Schema": struct(**self.schemas[version["name"]])}
            version |= {"served": served[version["name"]], "subresources": {"status": {}}}
        crd["spec"]["conversion"] = self.conversion
        return crd

    def release(self, storage: str, **served: bool) -> None:
        """Install the CRD, and wait until a real server has switched to it."""
        marker = f"release{next(_numbers)}"
        crd = self.manifest(storage, served)
        for version in crd["spec"]["versions"]:
            version["schema"]["openAPIV3Schema"]["properties"]["release"] = STRING | {"enum": [marker]}
        self.client.call("PATCH", f"{CRDS}/{self.name}?fieldManager=test", crd, content_type=APPLY)
        body = self.body(storage, "probe", release=marker)
        wait_until(lambda: not error_of(self.client.call, "POST", f"{self.path(storage, '')[:-1]}?dryRun=All", body))

    def path(self, version: str, name: str = "a") -> str:
        return f"/apis/example.com/{version}/namespaces/default/{self.singular}s/{name}"

    def body(self, version: str, name: str, **content: Json) -> Json:
        metadata = content.pop("metadata", {}) | {"name": name}
        return {"apiVersion": f"example.com/{version}", "kind": self.singular.title(), "metadata": metadata, **content}

    def apply(self, manager: str, version: str, name: str = "a", **content: Json) -> Json:
        path = self.path(version, name) + ("/status" if "status" in content else "")
        body = self.body(version, name, **content)
        return self.client.call("PATCH", f"{path}?fieldManager={manager}", body, content_type=APPLY)

    def update(self, manager: str, version: str, **content: Json) -> Json:
        path = self.path(version) + ("/status" if "status" in content else "")
        return self.client.call("PATCH", f"{path}?fieldManager={manager}", content, content_type=MERGE)

    def get(self, name: str = "a") -> Json:
        return self.client.call("GET", self.path("v2", name))

    def owners(self, name: str = "a") -> Json:
        """Return the fields of each manager, whose entries must all be of v2."""
        entries = self.get(name)["metadata"]["managedFields"]
        assert {entry["apiVersion"] for entry in entries} == {"example.com/v2"}
        return {entry["manager"]: entry["fieldsV1"] for entry in entries}

    def stored_versions(self) -> list[str]:
        return self.client.call("GET", f"{CRDS}/{self.name}")["status"]["storedVersions"]

    def migrate(self, *options: str) -> Result:
        arguments = ["versions", "migrate-storage", f"--kubeconfig={self.kubeconfig}", self.name, *options]
        if "--dry-run" not in options:
            arguments.append(f"--save-dir={self.saved}")
        return CliRunner().invoke(main, arguments, catch_exceptions=False)

    def assert_migrates(self) -> None:
        result = self.migrate()
        assert (result.exit_code, result.stderr) == (0, "")

    def assert_blocked(self, message: str) -> None:
        """Check that the dry run and the migration both report a problem, and write nothing."""
        before = self.get()
        for result in (self.migrate("--dry-run"), self.migrate()):
            assert result.exit_code == 1
            assert f"{self.name}: {message}" in result.stderr
        assert "nothing was written" in result.stderr
        assert self.get() == before


def error_of(function: Callable[..., Json], *arguments: Json, **keywords: Json) -> str:
    try:
        function(*arguments, **keywords)
    except ApiError as error:
        return str(error)
    return ""


@contextmanager
def installed_apps(url: str, directory: Path, schemas: Json, function: Function) -> Iterator[Apps]:
    """Provide a new CRD on the server at ``url``, with v1 as its storage version."""
    kubeconfig = write_kubeconfig(directory, {"server": url, "insecure-skip-tls-verify": True}, {"token": "admintoken"})
    with closing(Client(load_context([kubeconfig]))) as client:
        apps = Apps(client, kubeconfig, schemas, function)
        with conversion_webhook(lambda obj, version: apps.function(obj, version)) as apps.conversion:  # noqa: PLW0108
            apps.release("v1", v1=True, v2=True)
            yield apps
        # Each migration lists all resources, so a CRD must not outlive its webhook. The finalizer would need that too.
        error_of(client.call, "DELETE", f"{CRDS}/{apps.name}")
        error_of(client.call, "PATCH", f"{CRDS}/{apps.name}", {"metadata": {"finalizers": None}}, content_type=MERGE)
