"""Decides which APIs a chart finds in ``.Capabilities.APIVersions``."""

import re
from collections.abc import Callable, Iterator, Sequence
from functools import cache, partial
from typing import Final

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.checkers.manifests.parse.identity import builtin_groups, defined_kind, served_versions
from crdkit.checkers.manifests.render.helm.charts import Chart
from crdkit.checkers.manifests.render.helm.flags import values_in
from crdkit.checkers.manifests.render.tree import Tree

API: Final = re.compile(r"[A-Za-z0-9./-]{1,400}")
"""A name that can be the value of ``--api-versions``, which Helm parses as CSV."""
_ACTION: Final = re.compile(rb"\{\{(?>[^}]++|\}(?!\}))*+")
_TOKEN: Final = re.compile(rb"[()]|[\w$.]++")
_FIELD: Final = re.compile(rb"\.APIVersions\b")
_MAX_OPERAND_BYTES: Final = 500
"""An operand is written twice, so nested ones would otherwise grow exponentially."""


def apis(tree: Tree, chart: Chart) -> tuple[list[str], list[str]]:
    """Return the APIs that the cluster is known to serve, and the custom APIs that a chart names and that may exist.

    Each is ``group/version`` or ``group/version/Kind``.
    """
    quoted = chart.quoted_apis
    groups = {_group(api) for api in quoted} - builtin_groups()
    custom = set(_custom_apis(tree, groups)) if groups else set()
    known = custom | {api.rpartition("/")[0] for api in custom}
    if tree.options.served_apis is not None:
        return sorted(filter(API.fullmatch, known | tree.options.served_apis)), []
    known |= _built_in_apis(tree.options.kube)
    # If a CRD says which versions are served, the others are not.
    defined = {_group(api) for api in custom} | set(map(_without_version, custom))
    possible = [api for api in quoted - known if _group(api) in groups and _without_version(api) not in defined]
    return sorted(filter(API.fullmatch, known)), sorted(possible)


def _custom_apis(tree: Tree, groups: set[str]) -> Iterator[str]:
    """Yield ``group/version/Kind`` for the CRDs of some API groups, in ``--crds`` and in files outside charts."""
    if tree.crds is not None:
        yield from tree.crds.apis(groups)
    # If the cluster's CRDs are known, a CRD in another file, such as a copy of the chart's own, is not one of them.
    if tree.options.installed_crds is not None:
        return
    for crd in tree.input_objects:
        kind = defined_kind(crd.value)
        if kind.group in groups and crd.value.get("kind") == "CustomResourceDefinition":
            yield from (f"{api_version}/{kind.kind}" for api_version in served_versions(crd.value))


@cache
def _built_in_apis(kube: KubeVersion) -> frozenset[str]:
    """Return what Helm finds in a server's discovery, which has the kinds of subresources too: ``apps/v1/Scale``."""
    found = set()
    for kind in all_kinds(kube):
        names = {kind.kind, *(subresource.kind or kind.kind for subresource in kind.subresources)}
        found |= {kind.api_version, *(f"{kind.api_version}/{name}" for name in names)}
    return frozenset(found)


def without_helms_own(flags: Sequence[str]) -> Callable[[bytes], bytes]:
    """Return a function that rewrites a file of a chart to see only the APIs in some flags of ``helm template``.

    Without a cluster, Helm appends those to a list of every API that it was compiled with, removed ones included. No
    flag empties that list, and a renderer may open no socket to a server. So each ``.APIVersions`` becomes a slice
    of the list's end, which keeps the method ``Has``. With ``tpl``, any file can be a template, even a value file.
    """
    count = sum(value.count(",") + 1 for value in values_in(flags, "--api-versions", "-a") if value)
    rewrite = partial(_sliced, count)
    return lambda text: _ACTION.sub(rewrite, text) if count and b".APIVersions" in text else text


def _sliced(count: int, action: re.Match[bytes]) -> bytes:
    """Rewrite each operand of an action that reads ``.APIVersions``, which may start with a part in parentheses."""
    text = action[0]
    if b".APIVersions" not in text:
        return text
    result = bytearray()
    opened: list[int] = []
    group_start = copied = 0
    for token in _TOKEN.finditer(text):
        result += text[copied : token.start()]
        copied = token.start()
        if token[0] == b"(":
            opened.append(len(result))
        elif token[0] == b")":
            group_start = opened.pop() if opened else len(result)
        elif field := _FIELD.search(token[0]):
            start = group_start if result.endswith(b")") else len(result)
            operand = bytes(result[start:]) + token[0][: field.end()]
            if b".Values." not in token[0] and len(operand) < _MAX_OPERAND_BYTES:
                result[start:] = b"(slice %b (max 0 (sub (len %b) %d)))" % (operand, operand, count)
                copied += field.end()
    return bytes(result + text[copied:])


def _group(api: str) -> str:
    return api.partition("/")[0]


def _without_version(api: str) -> str:
    """Return ``group`` or ``group/Kind``."""
    return "/".join(api.split("/")[::2])
