"""Makes each ``values.schema.json`` of a chart self-contained, so that Helm reads no other file and no URL."""

import os
import re
from typing import Final
from urllib.parse import unquote, urldefrag, urljoin, urlsplit

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.patch.json_patch import split_pointer
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.manifests.render.helm.charts import Chart, Package
from crdkit.checkers.manifests.render.tree import Tree, once_per_tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

SCHEMA: Final = "values.schema.json"
_REFERENCES: Final = ("$ref", "$dynamicRef", "$recursiveRef", "$schema", "$id", "id")
_IDENTITY: Final = ("$id", "$schema")
_BUNDLE: Final = "x-remote-schemas"
"""The top-level key of a schema under which the downloaded parts are stored, by number."""
_CONDITIONS: Final = ("oneOf", "not", "if")
"""The keywords under which a schema that accepts more can make the whole accept less."""
_LOOPBACK: Final = re.compile(r"localhost|127\..*+|[^:]*+:.*+")
"""A loopback or IPv6 host. For loopback, Go bypasses the closed proxy that keeps Helm off the network."""
_MAX_BUNDLED: Final = 2000


def is_schema(name: str) -> bool:
    """Return whether a path in a package is that of a schema."""
    return name.rpartition("/")[2] == SCHEMA


@once_per_tree
def prepared(tree: Tree, chart: Chart) -> tuple[Package, list[Unchecked]]:
    """Return a chart's files with self-contained schemas, and a reason for each schema or part that is left out."""
    package = dict(chart.package)
    unchecked = []
    for name, content in chart.package.items():
        if not (is_schema(name) and content.strip()):
            continue
        try:
            bundler = _Bundler(tree, json.decode(content))
            package[name] = json.encode(bundler.bundle())
            unchecked += bundler.unavailable
        except json.JsonError:
            package[name] = b"{"  # Helm rejects it, without following a reference that only its parser would find.
        except NotChecked as error:
            del package[name]
            unchecked.append(error.record)
        except (ValueError, RecursionError) as error:
            del package[name]
            unchecked.append(Unchecked(Reason.UNSUPPORTED, name, str(error)))
    return package, list(dict.fromkeys(unchecked))


class _Bundler:
    """Copies the remote parts of one schema into it. A part that is not available accepts any value."""

    def __init__(self, tree: Tree, schema: Json) -> None:
        self.unavailable: list[Unchecked] = []
        self._tree = tree
        self._schema = schema
        self._base = string_at(schema, "$id")
        identifiers = (str(value) for path, value in paths.scalars(schema) if path[-1:] == ("$id",))
        self._own_urls = {urldefrag(urljoin(self._base, identifier)).url for identifier in identifiers}
        self._numbers: dict[str, int] = {}
        self._parts: dict[str, Json] = {}

    def bundle(self) -> Json:
        """Return the self-contained schema.

        Raises `NotChecked` if a reference is unsafe, if there are too many remote parts, or if an unavailable part
        could make the schema reject valid values.
        """
        schema = self._visit(self._schema, self._base, is_remote=False)
        if self._parts:
            schema[_BUNDLE] = self._parts
        for path, value in paths.scalars(schema):
            if path and path[-1] in _REFERENCES and _is_unsafe(str(value)):
                raise NotChecked(Reason.UNSUPPORTED, f"a schema that refers to {value}")
        text = json.encode(schema)
        if self.unavailable and any(f'"{keyword}":'.encode() in text for keyword in _CONDITIONS):
            raise NotChecked(*self.unavailable[0])
        return schema

    def _visit(self, value: Json, base: str, *, is_remote: bool) -> Json:
        """Return a part of a schema with its remote references replaced. ``base`` is the URL that it comes from."""
        if isinstance(value, list):
            return [self._visit(item, base, is_remote=is_remote) for item in value]
        if not isinstance(value, dict):
            return value
        result: dict[str, Json] = {}
        for name, item in value.items():
            if name == "$ref" and isinstance(item, str):
                result |= self._reference(item, base)
            elif name == "$schema" and isinstance(item, str) and urlsplit(item).hostname != "json-schema.org":
                continue  # Helm would download it.
            elif not (is_remote and name in _IDENTITY and isinstance(item, str)):
                result[name] = self._visit(item, base, is_remote=is_remote)
        return result

    def _reference(self, reference: str, base: str) -> dict[str, str]:
        """Return the entry that takes the place of a ``$ref``."""
        target = urljoin(base, reference)
        url, fragment = urldefrag(target)
        is_built_in = urlsplit(url).hostname == "json-schema.org"
        if not url.startswith(("https://", "http://")) or url in self._own_urls or is_built_in:
            return {"$ref": reference}
        if target not in self._numbers:
            if len(self._numbers) > _MAX_BUNDLED:
                raise NotChecked(Reason.UNSUPPORTED, f"a schema with more than {_MAX_BUNDLED} remote parts")
            number = self._numbers[target] = len(self._numbers)
            self._parts[str(number)] = self._visit(self._resolve(url, fragment), url, is_remote=True)
        return {"$ref": f"#/{_BUNDLE}/{self._numbers[target]}"}

    def _resolve(self, url: str, fragment: str) -> Json:
        """Return the part of a remote schema at a JSON pointer. If it is unavailable, record why and return ``{}``."""
        part = _download(self._tree, url)
        if isinstance(part, Unchecked):
            self.unavailable.append(part)
            return {}
        try:
            if fragment and not fragment.startswith("/"):
                raise KeyError(fragment)
            for token in split_pointer(unquote(fragment)):
                part = part[int(token) if isinstance(part, list) else token]
        except LookupError, TypeError, ValueError:
            self.unavailable.append(Unchecked(Reason.DOWNLOAD_FAILED, f"{url}#{fragment}", "no such part was found"))
            return {}
        return part


@once_per_tree
def _download(tree: Tree, url: str) -> Json:
    """Return the schema at a URL, or an `Unchecked` that says why it is not available."""
    if not tree.options.allow_remote:
        return Unchecked(Reason.NEEDS_REMOTE, f"the schema {url}")
    try:
        return json.decode(tree.cache.download(url))
    except (NoInput, json.JsonError) as error:
        return Unchecked(Reason.DOWNLOAD_FAILED, "a part of the chart's schema", str(error))


def _is_unsafe(reference: str) -> bool:
    """Return whether a reference may lead to a local file or to this machine."""
    url = urlsplit(urljoin("file:///", reference))
    if _LOOPBACK.fullmatch(url.hostname or ""):
        return True
    # Helm resolves a relative reference from the root directory, unless it is to a part of the same schema.
    top = os.path.normpath(unquote(url.path)).strip("/").partition("/")[0]
    return url.scheme == "file" and top not in ("", ".") and os.path.lexists(f"/{top}")
