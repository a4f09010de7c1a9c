"""A server on which the releases of a CRD are installed and used."""

import json
from itertools import count

from crdkit.checkers.diff.release.crds import diff_crds
from scripts.support.waiting import wait_until
from tests.support.checkers.crds import load_crd
from tests.support.checkers.widgets import manifest

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_NUMBERS = count()


def kubeconfig(server):
    return {
        "current-context": "a",
        "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
        "clusters": [{"name": "a", "cluster": {"server": server.url, "insecure-skip-tls-verify": True}}],
        "users": [{"name": "a", "user": {"token": "admintoken"}}],
    }


class Cluster:
    """Installs the releases of one CRD on a server, and works with its object ``example``."""

    def __init__(self, client):
        self.client = client
        self.plural = f"release{next(_NUMBERS)}s"
        self.installed = None
        self._installations = 0

    def crd(self, *versions, **spec):
        """Return a manifest. Its number is in a printer column, which shows when a server has started to use it."""
        self._installations += 1
        column = {"name": f"n{self._installations}", "type": "string", "jsonPath": ".kind"}
        marked = [definition | {"additionalPrinterColumns": [column]} for definition in versions]
        return manifest(*marked, plural=self.plural, **spec)

    def send(self, method, path, body=None, content_type="application/json"):
        return self.client.request(method, path, body and json.dumps(body).encode(), {"Content-Type": content_type})

    def apply_crd(self, crd):
        return self.send(
            "PATCH", f"{CRDS}/{self.plural}.example.com?fieldManager=a", crd, "application/apply-patch+yaml"
        )

    def install(self, *versions, **spec):
        """Install a release, and return the changes that are not compatible with the previous one."""
        crd, previous = self.crd(*versions, **spec), self.installed
        response = self.apply_crd(crd)
        assert response.status in (200, 201), response.body
        self.wait_for(crd)
        self.installed = crd
        changes = diff_crds(load_crd(previous), load_crd(crd)) if previous else []
        return [change for change in changes if change.verdict != "compatible"]

    def wait_for(self, crd):
        served = [definition for definition in crd["spec"]["versions"] if definition["served"]][-1]
        path, headers = self.path(served["name"], ""), {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}

        def columns():
            table = self.client.request("GET", path, headers=headers).body
            return [column["name"] for column in table.get("columnDefinitions", [])] if isinstance(table, dict) else []

        wait_until(lambda: served["additionalPrinterColumns"][0]["name"] in columns())

    def path(self, version_name, suffix="/example"):
        return f"/apis/example.com/{version_name}/namespaces/default/{self.plural}{suffix}"

    def object(self, version_name, spec):
        kind = self.plural[:-1].title()
        return {
            "apiVersion": f"example.com/{version_name}",
            "kind": kind,
            "metadata": {"name": "example"},
            "spec": spec,
        }

    def apply(self, version_name, spec):
        path = self.path(version_name, "/example?fieldManager=a")
        return self.send("PATCH", path, self.object(version_name, spec), "application/apply-patch+yaml")

    def create(self, version_name, spec):
        response = self.send("POST", self.path(version_name, ""), self.object(version_name, spec))
        assert response.status == 201, response.body

    def get(self, version_name):
        return self.send("GET", self.path(version_name)).body

    def label(self, version_name):
        """Read the object, and write it back with a label."""
        obj = self.get(version_name)
        obj["metadata"]["labels"] = {"updated": "yes"}
        assert self.send("PUT", self.path(version_name), obj).status == 200
