"""Writes objects as the YAML files and charts that people and generators write."""

import json
from collections.abc import Iterable

import yaml

from crdkit.apimachinery.meta.types import JsonObject


class _Dumper(yaml.CSafeDumper):
    """Writes text of several lines as a block, as controller-gen does."""


def _represent_text(dumper: _Dumper, text: str) -> yaml.ScalarNode:
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style="|" if "\n" in text else None)


_Dumper.add_representer(str, _represent_text)


def as_yaml(documents: Iterable[JsonObject]) -> str:
    """Return a stream of documents."""
    # The copy shares no values, which would become aliases.
    return yaml.dump_all(json.loads(json.dumps(list(documents))), Dumper=_Dumper, explicit_start=True)


def chart(objects: Iterable[JsonObject]) -> dict[str, str]:
    """Return the files of a Helm chart whose value ``revision`` changes every object."""
    files = {"Chart.yaml": "apiVersion: v2\nname: bench\nversion: 1.0.0\n", "values.yaml": "revision: first\n"}
    for number, obj in enumerate(objects):
        metadata = obj["metadata"] | {"annotations": {"example.com/revision": "{{ .Values.revision }}"}}
        files[f"templates/{number}.yaml"] = as_yaml([obj | {"metadata": metadata}])
    return files
