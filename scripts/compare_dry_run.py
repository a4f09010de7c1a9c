"""Compares `crdkit validate` with a real server's dry run on mutated manifests.

    python -m scripts.compare_dry_run MANIFESTS [--count 1000] [--seed 0] [--server-side]

It uses the current kubeconfig context, which should be a test cluster, and stores nothing there.
"""

from __future__ import annotations

import argparse
import json
from random import Random
from typing import Any
from urllib.parse import quote

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.checkers.dry_run.cluster import DeployClient, Method
from crdkit.checkers.manifests import documents
from crdkit.checkers.manifests.sources import read_source
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.remote.kubeconfig import default_paths, load_context
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.validator import validate
from scripts.fuzz.mutations import mutate_json


def mutation(random: Random, original: dict[str, Any]) -> dict[str, Any]:
    """Mutate anything but the type and namespace, which select the URL."""
    fixed = {name: original[name] for name in ("apiVersion", "kind")}
    body = {name: value for name, value in original.items() if name not in fixed}
    body["metadata"] = {name: value for name, value in body["metadata"].items() if name != "namespace"}
    while True:
        mutated = mutate_json(random, body)
        metadata = mutated.get("metadata")
        has_url = isinstance(metadata, dict) and "namespace" not in metadata
        if mutated != body and has_url and "\\ud800" not in json.dumps(mutated):
            return fixed | mutated


def real_error(client: Client, obj: dict[str, Any], *, server_side: bool) -> str:
    kind = find_kind(obj["apiVersion"], obj["kind"])
    scope = "/namespaces/default" if kind.namespaced else ""
    path = f"/{'apis' if kind.group else 'api'}/{kind.api_version}{scope}/{kind.plural}"
    query = "?dryRun=All&fieldValidation=Strict&fieldManager=kubectl"
    try:
        if server_side:
            name = quote(str(obj["metadata"].get("name"))[:5000], safe="")
            client.call("PATCH", f"{path}/{name}{query}", obj, content_type="application/apply-patch+yaml")
        else:
            client.call("POST", path + query, obj)
    except ApiError as error:
        return str(error)
    return ""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("manifests")
    parser.add_argument("--count", type=int, default=1000)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--server-side", action="store_true")
    options = parser.parse_args()
    client, random = Client(load_context(default_paths())), Random(options.seed)
    kube = KubeVersion.parse(client.call("GET", "/version")["gitVersion"])
    originals = [item.document.value for item in read_source(options.manifests)]
    objects = [mutation(random, random.choice(originals)) for _ in range(options.count)]
    inputs = documents.parse("\n".join(map(json.dumps, objects)).encode(), "<input>")
    report = validate(
        inputs, Settings(kube, deployer=DeployClient(Method.SERVER_SIDE if options.server_side else Method.CREATE))
    )
    same_result = same_messages = rejected = 0
    for line, obj in enumerate(objects, 1):
        ours = [finding.message for finding in report.findings if (finding.line, finding.severity) == (line, "error")]
        real = real_error(client, obj, server_side=options.server_side)
        # A strict server stops at unknown fields, where validate goes on.
        ours = [message for message in ours if message.startswith("unknown field")] or ours
        rejected += bool(real)
        same_result += bool(ours) == bool(real)
        if bool(ours) == bool(real) and all(message in real for message in ours):
            same_messages += 1
        else:
            print(f"{obj['kind']} {line}\n  real: {real[:300]}\n  ours: {', '.join(ours)[:300]}")
    print(f"{len(objects)} objects, {rejected} rejected: {same_result} same results, {same_messages} same messages")


if __name__ == "__main__":
    main()
