"""Validation time of the Gateway API CRDs, which ``make tools`` downloads."""

import time
from collections.abc import Iterator
from typing import Any, Final

import yaml

from benchmarks.results import Row, Skipped
from crdkit.apiextensions.crd import preparing, validation
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.resources.apiextensions.crd_resource import decode_crd
from scripts.support.shared_data import GATEWAY_API

CRD_DIRECTORY: Final = GATEWAY_API / "config/crd/standard"


def available() -> bool:
    """Return whether the CRDs are available."""
    return CRD_DIRECTORY.is_dir()


def measure(seconds: float) -> Iterator[Row]:
    """Measure the time to validate all CRDs, which is mostly CEL compilation. Raises `Skipped`."""
    if not available():
        raise Skipped("make tools downloads the Gateway API CRDs")
    raw = [
        document
        for file in sorted(CRD_DIRECTORY.glob("*.yaml"))
        for document in yaml.load_all(file.read_bytes(), yaml.CSafeLoader)
        if document and document["kind"] == "CustomResourceDefinition"
    ]
    rules = sum(_count_rules(crd) for crd in raw)
    samples: list[float] = []
    end = time.perf_counter() + seconds
    while not samples or time.perf_counter() < end:
        crds = [_prepared(crd) for crd in raw]
        start = time.perf_counter()
        for crd in crds:
            if errors := validation.validate_create(crd, kube=DEFAULT):
                msg = f"{crd['metadata']['name']}: {errors[0].text(DEFAULT)}"
                raise RuntimeError(msg)
        samples.append(time.perf_counter() - start)
    yield Row(f"validate Gateway API ({len(raw)} CRDs, {rules} rules)", min(samples) * 1000, "ms", goal=500)


def _prepared(raw: JsonObject) -> JsonObject:
    crd = decode_crd(raw, DEFAULT)
    preparing.prepare_create(crd)
    return crd


def _count_rules(node: Any) -> int:
    children = node.values() if isinstance(node, dict) else node if isinstance(node, list) else ()
    rules = node.get("x-kubernetes-validations") if isinstance(node, dict) else None
    return (len(rules) if isinstance(rules, list) else 0) + sum(_count_rules(item) for item in children)
