"""Records the RBAC, flow control and priority objects that kube-apiserver creates, for crdkit to start with."""

import json
from collections.abc import Iterator
from contextlib import closing
from typing import Any, Final

from crdkit.apiserver.resources.bootstrap.objects import RECORDED
from scripts.compat import releases
from scripts.control_plane.processes import ADMIN_TOKEN, control_plane
from scripts.support.client import Client
from scripts.support.waiting import wait_until

_FLOW_SCHEMAS: Final = "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas"
_COLLECTIONS: Final = (
    "/apis/rbac.authorization.k8s.io/v1/clusterroles",
    "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
    "/apis/rbac.authorization.k8s.io/v1/roles",
    "/apis/rbac.authorization.k8s.io/v1/rolebindings",
    "/apis/scheduling.k8s.io/v1/priorityclasses",
    _FLOW_SCHEMAS,
    "/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations",
)


def record(release: str) -> list[str]:
    """Replace the objects of a release's version, and return a line for each that is new, changed or gone."""
    kube = releases.minor(release)
    versions: dict[str, set[str]] = {}
    for line in RECORDED.read_text(encoding="utf-8").splitlines():
        names, _, text = line.partition(" ")
        versions[text] = set(names.split(","))
    nearest = releases.nearest(kube, set().union(*versions.values()))
    before = {text for text in versions if nearest in versions[text]}
    now = set(_objects(release))
    lines = []
    for text in sorted(versions.keys() | now, key=lambda text: (_title(text), text)):
        holders = versions.get(text, set()) - {kube}
        if text in now:
            holders.add(kube)
        if holders:
            lines.append(f"{','.join(sorted(holders))} {text}\n")
    RECORDED.write_text("".join(lines), encoding="utf-8")
    return sorted({f"--- {_title(text)}" for text in before ^ now})


def _objects(release: str) -> Iterator[str]:
    """Yield the JSON of each object of a new server, without its UID and its times."""
    with control_plane(release) as plane, closing(Client(plane.url, ADMIN_TOKEN)) as client:
        wait_until(lambda: all(item["status"] for item in client.request("GET", _FLOW_SCHEMAS).body["items"]))
        for path in _COLLECTIONS:
            collection = client.request("GET", path).body
            type_meta = {"kind": collection["kind"].removesuffix("List"), "apiVersion": collection["apiVersion"]}
            for item in collection["items"]:
                _remove_varying_fields(item)
                yield json.dumps(type_meta | item, separators=(",", ":"))


def _remove_varying_fields(obj: dict[str, Any]) -> None:
    metadata = obj["metadata"]
    del metadata["uid"], metadata["resourceVersion"], metadata["creationTimestamp"]
    metadata["managedFields"].sort(key=lambda entry: (entry["operation"], entry["manager"]))
    for entry in metadata["managedFields"]:
        del entry["time"]
    for condition in obj.get("status", {}).get("conditions", ()):
        del condition["lastTransitionTime"]


def _title(text: str) -> str:
    obj = json.loads(text)
    name = f"{obj['metadata'].get('namespace', '')}/{obj['metadata']['name']}"
    return f"{obj['kind']} {name.removeprefix('/')}"
