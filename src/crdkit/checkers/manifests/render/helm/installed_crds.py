"""Lets the templates of a chart see the CRDs that an earlier release, or its ``crds`` directory, has installed.

Some charts render a CRD only if the cluster lacks it, so an upgrade deletes it. ``helm template`` has no cluster,
and would hide that. So the calls of ``lookup`` are rewritten to read a table of CRDs that is added to the chart.
This is done only if the installed CRDs are known (`ReadOptions.installed_crds`).
"""

import base64
import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at, value_at, without
from crdkit.checkers.manifests.find.files import CHART
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.hooks import HOOK
from crdkit.checkers.manifests.parse.identity import defined_kind, served_versions
from crdkit.checkers.manifests.render.helm.capabilities import API
from crdkit.checkers.manifests.render.helm.ownership import MANAGED_BY, RELEASE_NAME, RELEASE_NAMESPACE
from crdkit.checkers.manifests.render.helm.template import Command
from crdkit.checkers.manifests.render.tree import Tree

_LARGE_FIELDS: Final = ("schema", "managedFields", "kubectl.kubernetes.io/last-applied-configuration")
_SERVER_METADATA: Final[JsonObject] = {
    "uid": "00000000-0000-4000-8000-000000000000",
    "resourceVersion": "1",
    "generation": 1,
    "creationTimestamp": "2025-01-01T00:00:00Z",
}
_QUOTED_KIND: Final = re.compile(rb'["`]CustomResourceDefinition["`]')
# The closing delimiters are optional, so that a malformed template is scanned only once.
_LITERAL: Final = rb'"(?>[^"\\]|\\.)*+"?|`[^`]*+`?|\'(?>[^\'\\]|\\.)*+\'?|/\*.*?(?:\*/|\Z)'
_ACTION: Final = re.compile(rb"\{\{(?>%s|[^}])*+\}?" % _LITERAL, re.DOTALL)
_TOKEN: Final = re.compile(rb"%s|[\w$.]++|[()|}]|\s-\}" % _LITERAL, re.DOTALL)
_LOOKUP_TEMPLATE: Final = b"""
{{- define "crdkit.lookup" -}}
  {{- $found := dict -}}
  {{- if eq (index . 1) "CustomResourceDefinition" -}}
    {{- $crds := b64dec "%s" | fromJson -}}
    {{- $name := index . 3 -}}
    {{- $found = empty $name | ternary (dict "items" (values $crds)) (get $crds $name | default dict) -}}
  {{- end -}}
  {{- toJson $found -}}
{{- end -}}
"""
"""The named template that replaces ``lookup``. It takes the arguments as a list, and renders the result as JSON."""


def may_read_crds(command: Command) -> bool:
    """Return whether a chart may depend on the CRDs in the cluster. With ``tpl``, any file can be a template."""
    return any(b".APIVersions" in text for text in command.package.values()) or _may_look_up_crds(command)


def _may_look_up_crds(command: Command) -> bool:
    texts = command.package.values()
    return any(b"lookup" in text for text in texts) and any(map(_QUOTED_KIND.search, texts))


def with_crds(tree: Tree, command: Command, crds: Sequence[Document]) -> Command:
    """Return a command in which ``lookup`` and ``.Capabilities.APIVersions`` find some CRDs."""
    if _may_look_up_crds(command):
        release = _release_annotations(tree, command)
        found = {string_at(crd.value, "metadata", "name"): _as_installed(crd, release) for crd in crds}
        definition = _LOOKUP_TEMPLATE % base64.b64encode(json.encode(found))
        command = command.with_templates(redirect_lookups).with_files({"templates/_crdkit_lookup.tpl": definition})
    apis: set[str] = set()
    for crd in crds:
        for api_version in served_versions(crd.value):
            apis.update((api_version, f"{api_version}/{defined_kind(crd.value).kind}"))
    # The APIs of a large cluster do not fit in one argument.
    return command.with_flags(*(f"--api-versions={api}" for api in sorted(apis) if API.fullmatch(api)))


def redirect_lookups(template: bytes) -> bytes:
    """Return a template in which each call of ``lookup`` passes its arguments to the template ``crdkit.lookup``."""
    return _ACTION.sub(_redirect_in_action, template)


def _redirect_in_action(action: re.Match[bytes]) -> bytes:
    """Rewrite each ``lookup A B`` in one action to ``list A B | include "crdkit.lookup" | fromJson``."""
    is_in_call = [False]  # One item for each level of parentheses.

    def rewrite(match: re.Match[bytes]) -> bytes:
        token = match[0]
        if token == b"lookup":
            is_in_call[-1] = True
            return b"list"
        if token == b"(":
            is_in_call.append(False)
        elif token.strip() in (b")", b"|", b"}", b"-}"):
            ends_call = is_in_call.pop()
            if token != b")" or not is_in_call:
                is_in_call.append(False)
            if ends_call:
                return b' | include "crdkit.lookup" | fromJson' + token
        return token

    return _TOKEN.sub(rewrite, action[0])


def _release_annotations(tree: Tree, command: Command) -> JsonObject:
    """Return the annotations that name a command's release. This asks Helm, since several flags can set them."""
    annotations = {RELEASE_NAME: "{{ .Release.Name }}", RELEASE_NAMESPACE: "{{ .Release.Namespace }}"}
    package = {
        CHART: json.encode({"apiVersion": "v2", "name": "release", "version": "1.0.0"}),
        "templates/release.yaml": json.encode({"metadata": {"annotations": annotations}}),
    }
    rendered = replace(command, package=package).try_run(tree)
    return mapping_at(rendered[0].value, "metadata", "annotations") if isinstance(rendered, list) and rendered else {}


def _as_installed(crd: Document, release: JsonObject) -> JsonObject:
    """Return a CRD as ``lookup`` would find it, with a status and the server's metadata, but without `_LARGE_FIELDS`.

    If a release manages the CRD, it gets the annotations in ``release``, as if this release had installed it.
    """
    installed: JsonObject = without(crd.value, lambda name, _: name in _LARGE_FIELDS)
    if not items_at(installed, "status", "storedVersions"):
        installed["status"] = _initial_status(installed)
    metadata = _SERVER_METADATA | mapping_at(installed, "metadata")
    installed["metadata"] = metadata
    annotations = mapping_at(metadata, "annotations")
    if crd.template:  # The CRD was rendered from a chart, and not read from a file or a cluster.
        is_in_release = not crd.is_in_crds_directory and HOOK not in annotations
    else:
        is_in_release = RELEASE_NAME in annotations
    if not is_in_release:
        return installed
    ownership = {"labels": mapping_at(metadata, "labels") | {MANAGED_BY: "Helm"}, "annotations": annotations | release}
    return installed | {"metadata": metadata | ownership}


def _initial_status(crd: JsonObject) -> JsonObject:
    versions = items_at(crd, "spec", "versions")
    return {
        "acceptedNames": mapping_at(crd, "spec", "names"),
        "conditions": [{"type": name, "status": "True"} for name in ("NamesAccepted", "Established")],
        "storedVersions": [string_at(version, "name") for version in versions if value_at(version, "storage") is True],
    }
