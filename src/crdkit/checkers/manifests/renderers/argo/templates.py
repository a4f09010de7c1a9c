"""Renders the templates in an ApplicationSet, which are either plain ``{{name}}`` placeholders or Go templates.

Helm has nearly the same template functions as Argo CD. So Go templates are put into a small chart, which Helm renders.
See https://argo-cd.readthedocs.io/en/stable/operator-manual/applicationset/GoTemplate/.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, mapped
from crdkit.checkers.manifests.documents import DocumentError
from crdkit.checkers.manifests.renderers.helm import template
from crdkit.checkers.manifests.tree import Tree

_TAG: Final = re.compile(r"\{\{([^{}]*+)\}\}")
_STRING: Final = r""""(?>[^"\\\n]|\\.)*+"?|`[^`]*+`?"""
_TOKEN: Final = re.compile(
    rf"""(?P<literal>{_STRING}|/\*(?>[^*]|\*(?!/))*+(?:\*/|\Z)) | (?P<end>\}}\}})
    | (?<![\w$.)])(?P<start>\$\w*+)?(?P<fields>(?>\.[A-Za-z_]\w*+)++)
    | (?<![\w$.])slugify(?>\ ++(?P<length>[0-9]{{1,4}}+)(?>\ ++(?P<by_words>true|false))?)?(?P<slugify>\b)
    | (?<![\w$.])(?P<function>[A-Za-z]\w*+)""",
    re.VERBOSE,
)
"""A token inside ``{{ ... }}``: a string or comment, the closing braces, a chain of fields, or a function name."""
_HELM_ONLY: Final = ("fromJsonArray", "fromToml", "include", "lookup", "required", "toToml", "toYamlPretty", "tpl")
"""The template functions that Helm has and Argo CD lacks."""
_MAX_SLUG: Final = 50
_HELPERS: Final = b"""
{{- define "normalize" }}
{{- regexReplaceAll "[^-a-z0-9.]" (lower .) "-" | trunc 253 | trimAll "-." }}
{{- end }}
{{- define "slug" }}
{{- regexReplaceAll "[-.]+" (include "normalize" .) "-" }}
{{- end }}
"""
"""Argo CD's function ``normalize``, and the first step of its ``slugify``."""
_MAIN: Final = b"""
{{- $results := list }}
{{- range $parameters := (.Files.Get "input.json" | fromJson).parameters }}
{{- $texts := list }}
{{- range $number := until ($.Files.Get "count" | atoi) }}
{{- $texts = append $texts (include (printf "application/templates/_%d" $number) $parameters) }}
{{- end }}
{{- $results = append $results $texts }}
{{- end }}
{"apiVersion": "v1", "kind": "Results", "results": {{ toJson $results | b64enc | quote }}}
"""
"""The chart's main template. It renders each text, stored as ``templates/_NUMBER``, with each set of parameters."""
_METADATA: Final = b'{"apiVersion": "v2", "name": "application", "version": "1.0.0"}'
_HELM_PREFIX: Final = re.compile(r"^'helm template' failed: (?:Error: )?(?:[a-z]++ error at \([^)]*+\): )?")
_POSITION: Final = re.compile(r"application/templates/_([0-9]++)")


class Templates:
    """The template engine that the spec of an ApplicationSet selects."""

    def __init__(self, tree: Tree, spec: JsonObject) -> None:
        self.is_go = spec.get("goTemplate") is True
        self._tree = tree
        self._requires_keys = "missingkey=error" in items_at(spec, "goTemplateOptions")

    def render(self, value: Json, parameter_sets: Sequence[JsonObject]) -> list[Json]:
        """Return a value with its strings and keys rendered, once for each set of parameters.

        Raises `DocumentError` if a template fails, and `NotChecked` if Helm is needed and missing.
        """
        texts = list(dict.fromkeys(text for text in _strings(value) if "{{" in text))
        if not (texts and parameter_sets):
            return [value for _ in parameter_sets]
        if self.is_go:
            results = self._run_helm(texts, parameter_sets)
        else:
            results = [[_substitute(text, parameters) for text in texts] for parameters in parameter_sets]
        return [_with_texts(value, dict(zip(texts, rendered, strict=True))) for rendered in results]

    def _run_helm(self, texts: Sequence[str], parameter_sets: Sequence[JsonObject]) -> list[list[str]]:
        """Return the rendered texts for each set of parameters, from a single run of Helm."""
        template.require_helm(self._tree)
        package = {
            "Chart.yaml": _METADATA,
            "input.json": json.encode({"parameters": list(parameter_sets)}),
            "count": b"%d" % len(texts),
            "templates/main.yaml": _MAIN,
        }
        helpers = {_HELPERS}
        for number, text in enumerate(texts):
            package[f"templates/_{number}"] = self._for_helm(text, helpers).encode()
        package["templates/_helpers"] = b"".join(sorted(helpers))
        try:
            outputs = template.Command(package=package).run(self._tree)
        except DocumentError as error:
            raise DocumentError(_explained(str(error), texts), 1) from error
        try:
            results: list[list[str]] = json.decode(base64.b64decode(outputs[0].value["results"]))
        except (LookupError, TypeError, ValueError) as error:
            raise DocumentError("a template defines another with a reserved name", 1) from error
        return results

    def _for_helm(self, text: str, helpers: set[bytes]) -> str:
        """Rewrite a template so that Helm runs it as Argo CD would. Add the definitions it needs to ``helpers``."""
        parts = []
        position = 0
        while (start := text.find("{{", position)) >= 0:
            parts.append(text[position : start + 2])
            position = start + 2
            for token in _TOKEN.finditer(text, position):
                parts += [text[position : token.start()], self._token_for_helm(token, helpers)]
                position = token.end()
                if token["end"]:
                    break
        return "".join(parts) + text[position:]

    def _token_for_helm(self, token: re.Match[str], helpers: set[bytes]) -> str:
        if token["fields"]:
            return self._field_access(token["start"] or "", token["fields"].split(".")[1:])
        if token["slugify"] is not None:
            name, helper = _slugify(int(token["length"] or _MAX_SLUG), by_words=token["by_words"] != "false")
            helpers.add(helper)
            return f'include "{name}"'
        if token["function"] == "normalize":
            return 'include "normalize"'
        if token["function"] in _HELM_ONLY:
            raise DocumentError(f'the template calls "{token["function"]}", which Argo CD does not define', 1)
        return token[0]

    def _field_access(self, start: str, names: Sequence[str]) -> str:
        """Return an expression for a chain of fields, such as ``$x.a.b``, that treats a missing key as Argo CD does.

        ``start`` is the variable before the fields, or "". The chain becomes ``($x.a).b``, which tolerates a missing
        ``a`` and then gives ``<no value>``. With ``missingkey=error``, any missing key calls ``fail``.
        """
        expression = start
        checks = []
        for name in names:
            if name[0].isupper() and start not in ("", "$"):  # It may be a method, with arguments.
                return ".".join([start, *names])
            holder = expression or "."
            checks.append(f'(or (not (kindIs "map" {holder})) (hasKey {holder} "{name}") (fail "no parameter {name}"))')
            expression = f"({expression}).{name}" if "." in expression else f"{expression}.{name}"
        return f"(and {' '.join(checks)} {expression})" if self._requires_keys else expression


def _slugify(length: int, *, by_words: bool) -> tuple[str, bytes]:
    """Return the name and the definition of a template that makes a slug of at most some length."""
    name = f"slugify-{length}-{by_words}"
    shortened = f"trunc {length} $slug" if length else "$slug"
    if by_words and length:
        shortened = f'regexFind "^.{{1,{min(length, 1000)}}}(-|$)" $slug | default ({shortened})'
    body = f'{{{{ $slug := include "slug" . }}}}{{{{ {shortened} | trimAll "-" }}}}'
    return name, f'{{{{ define "{name}" }}}}{body}{{{{ end }}}}'.encode()


def _explained(message: str, texts: Sequence[str]) -> str:
    """Return Helm's message with the text of the template that has failed."""
    numbers = [number for number in _POSITION.findall(message) if len(number) < 10]
    subject = f"the template {texts[int(numbers[-1])]!r}" if numbers and int(numbers[-1]) < len(texts) else "a template"
    return f"{subject} fails: {_HELM_PREFIX.sub('', message)}"


def _substitute(text: str, parameters: JsonObject) -> str:
    """Replace each ``{{name}}`` whose parameter is a string, and leave other placeholders as they are."""

    def replacement(match: re.Match[str]) -> str:
        value = parameters.get(match[1].strip())
        return value if isinstance(value, str) else match[0]

    return _TAG.sub(replacement, text)


def _strings(value: Json) -> Iterator[str]:
    """Yield the keys and the strings in a value."""
    for path, item in paths.walk(value):
        yield from (text for text in (*path[-1:], item) if isinstance(text, str))


def _with_texts(value: Json, texts: dict[str, str]) -> Json:
    return mapped(value, lambda text: texts.get(text, text))
