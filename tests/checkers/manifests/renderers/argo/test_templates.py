"""The two styles of template in an ApplicationSet."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests.documents import DocumentError
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.renderers.argo.templates import Templates
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.progress import NO_PROGRESS
from tests.support.programs import needs_helm

pytestmark = pytest.mark.slow

PARAMETERS = {"name": "Feature/New_Cart", "site": {"zone": "eu", "empty": ""}, "ports": [80, 443]}
STRICT = {"goTemplateOptions": ["missingkey=error"]}


def render(value: Any, **spec: Any) -> Any:
    tree = Tree([], ReadOptions(), None, NO_PROGRESS, Path())
    (result,) = Templates(tree, spec).render(value, [PARAMETERS])
    return result


def test_plain_tags_are_replaced_in_keys_and_values_if_they_are_known() -> None:
    assert render({"{{name}}": ["{{ name }}-{{other}}", 1]}) == {"Feature/New_Cart": ["Feature/New_Cart-{{other}}", 1]}


@needs_helm
@pytest.mark.parametrize("options", [{}, STRICT])
def test_go_templates(options: dict[str, Any]) -> None:
    expected = {
        "{{ .site.zone }}-{{ $.site.empty }}": "eu-",
        "{{ range $port := .ports }}{{ $port }} {{ end }}": "80 443 ",
        '{{ with .site }}{{ printf ".a }} %s" .zone }}{{ end }}': ".a }} eu",
        "{{ .name | normalize }} {{ slugify 12 .name }} {{ .name | slugify 10 false }}": "feature-new-cart feature-new feature-ne",
        '{{ dig "site" "other" "none" . }} {{/* .other */}}normalize .other': "none normalize .other",
        '{{ $version := semver "1.2.3" }}{{ $version.Minor }}': "2",
    }
    assert render(list(expected), goTemplate=True, **options) == list(expected.values())


@needs_helm
def test_a_missing_key_is_an_error_only_on_request() -> None:
    assert render('{{ .other }} {{ .other.a | default "b" }}', goTemplate=True) == "<no value> b"
    with pytest.raises(DocumentError, match="no parameter other"):
        render('{{ .site.other | default "b" }}', goTemplate=True, **STRICT)


@needs_helm
@pytest.mark.parametrize("text", ["{{ name }}", '{{ required "a" .name }}', "{{ .name"])
def test_a_template_that_argo_cd_cannot_parse_is_an_error(text: str) -> None:
    with pytest.raises(DocumentError):
        render(text, goTemplate=True)
