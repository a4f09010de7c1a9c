"""Kustomizations that generate the templates of a chart."""

import pytest

from tests.support.checkers.repository import config_map, obj, write
from tests.support.cli.commands import validate
from tests.support.programs import needs_kustomize

pytestmark = needs_kustomize
ROLE = obj("ClusterRole", "viewer", "rbac.authorization.k8s.io/v1")


@pytest.mark.parametrize(
    "field",
    [
        'labels: [{pairs: {a: "{{ .Chart.Name }}", b: "{{ .Release.Service }}"}}]',
        'namePrefix: "{{ .Chart.Name }}-"',
        "namespace: '{{ .Chart.Name }}'",
    ],
)
def test_one_error_names_the_cause(field: str) -> None:
    write({"kustomization.yaml": f"resources: [a.yaml, b.yaml]\n{field}\n", "a.yaml": ROLE, "b.yaml": config_map("b")})
    (finding,) = validate(".")["findings"]
    assert (finding["file"], finding["line"], finding["severity"]) == ("kustomization.yaml", 2, "error")
    assert "generates templates, and not manifests: {{ .Chart.Name }}" in finding["message"]


def test_the_error_names_a_base() -> None:
    base = 'resources: [a.yaml]\nnameSuffix: "{{ .a }}"\n'
    write({"base/kustomization.yaml": base, "base/a.yaml": config_map("a")})
    write({"top/kustomization.yaml": "resources: [../base]\n"})
    (finding,) = validate("top")["findings"]
    assert "{{ .a }} from base/kustomization.yaml:2" in finding["message"]


def test_a_template_is_valid_where_a_server_accepts_it() -> None:
    fields = 'commonAnnotations: {a: "{{ .a }}"}\nnamePrefix: "{{ .a }}-"\n'
    write({"kustomization.yaml": f"resources: [a.yaml]\n{fields}", "a.yaml": ROLE})
    assert validate(".")["findings"] == []
