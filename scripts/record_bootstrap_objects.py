#!/usr/bin/env python3
r"""Record the RBAC, flow control and priority objects that a kube-apiserver creates for itself.

Pipe this into it, from an API server that has no controller manager:

    kubectl get --all-namespaces --show-managed-fields --output=json \
        clusterroles,clusterrolebindings,roles,rolebindings,priorityclasses,flowschemas,prioritylevelconfigurations
"""

import json
import sys
from pathlib import Path

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme.decoding import normalize
from crdkit.apimachinery.scheme.types import type_name_for_kind

OUTPUT = Path(__file__).parents[1] / "src/crdkit/apiserver/resources/bootstrap/recorded.jsonl"
SERVER_MANAGERS = ("kube-apiserver", "api-priority-and-fairness")
# The compatibility recordings of 1.33 and 1.36 show these in system:discovery.
DISCOVERY_URLS = {"/.well-known", "/.well-known/*"}


def main() -> None:
    """Write one line for each object that only the server has written to."""
    lines = []
    for obj in json.load(sys.stdin)["items"]:
        metadata = obj["metadata"]
        entries = metadata.get("managedFields", [])
        if not entries or not all(entry["manager"].startswith(SERVER_MANAGERS) for entry in entries):
            continue
        del metadata["uid"], metadata["resourceVersion"], metadata["creationTimestamp"]
        for entry in entries:
            del entry["time"]
        for condition in obj.get("status", {}).get("conditions", ()):
            del condition["lastTransitionTime"]
        if (obj["kind"], metadata["name"]) == ("ClusterRole", "system:discovery"):
            obj["rules"][0]["nonResourceURLs"] = sorted({*obj["rules"][0]["nonResourceURLs"], *DISCOVERY_URLS})
        ordered = normalize(type_name_for_kind(obj["apiVersion"], obj["kind"]), obj, kube=DEFAULT)
        lines.append(json.dumps(ordered, separators=(",", ":")) + "\n")
    OUTPUT.write_text("".join(lines), encoding="utf-8")


if __name__ == "__main__":
    main()
