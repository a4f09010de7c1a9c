"""A chart sees the APIs that the cluster serves, and none of the others that Helm knows."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_34
from tests.support.checkers.charts import chart
from tests.support.checkers.repository import deployed, write

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("each_helm")]
HEAD = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n"
FORMS = [
    "{{ .Capabilities.APIVersions.Has $api }}",
    "{{ $api | $.Capabilities.APIVersions.Has }}",
    "{{ has $api .Capabilities.APIVersions }}",
    "{{ with .Capabilities }}{{ .APIVersions.Has $api }}{{ end }}",
    "{{ $all := .Capabilities.APIVersions }}{{ $all.Has $api }}",
    "{{ ((.Capabilities).APIVersions).Has $api }}",
    "{{ (default (dict) $).Capabilities.APIVersions.Has $api }}",
    '{{ $copy := dict "APIVersions" .Capabilities.APIVersions }}{{ $copy.APIVersions.Has $api }}',
    '{{ tpl .Values.default (merge (dict "api" $api) .) }}',
    '{{ tpl .Values.given (merge (dict "api" $api) .) }}',
    '{{ tpl (.Files.Get "files/a.txt") (merge (dict "api" $api) .) }}',
]


def seen(apis: list[str], **options: Any) -> list[str]:
    """Return those of some APIs that a chart finds."""
    lines = [f'  {number}: "{{{{ .Capabilities.APIVersions.Has `{api}` }}}}"\n' for number, api in enumerate(apis)]
    write(chart(template=HEAD + "".join(lines)))
    (rendered,) = deployed("ConfigMap", **options)
    return [api for number, api in enumerate(apis) if rendered["data"][str(number)] == "true"]


def test_the_apis_are_those_of_the_version() -> None:
    served = ["v1", "v1/Pod", "policy/v1", "apps/v1/Scale", "v1/Eviction", "admissionregistration.k8s.io/v1"]
    others = ["policy/v1beta1", "extensions/v1beta1", "apiextensions.k8s.io/v1beta1", "storage.k8s.io/v1alpha1"]
    assert seen([*served, *others, "resource.k8s.io/v1"], kube=V1_33) == served
    assert seen(["resource.k8s.io/v1"], kube=V1_34) == ["resource.k8s.io/v1"]


def test_the_user_can_add_apis() -> None:
    apis = ["policy/v1beta1", "a/v1", "b/v1", "admissionregistration.k8s.io/v1"]
    assert seen([*apis, "batch/v1beta1"], helm_option=("--api-versions=policy/v1beta1,a/v1", "-a", "b/v1")) == apis


def test_the_apis_of_a_cluster_take_the_place_of_all_others() -> None:
    served = ["v1", "example.com/v1/Kite"]
    assert seen([*served, "apps/v1", "example.com/v2"], served_apis=frozenset(served)) == served


@pytest.mark.parametrize(("api", "expected"), [("policy/v1", "true"), ("policy/v1beta1", "false")])
def test_each_way_of_asking(api: str, expected: str) -> None:
    question = "{{ .Capabilities.APIVersions.Has .api }}"
    template = f'{{{{ $api := "{api}" }}}}\n{HEAD}' + "".join(f"  {n}: '{form}'\n" for n, form in enumerate(FORMS))
    files = {"c/values.yaml": f"default: '{question}'", "given.yaml": f"given: '{question}'", "c/files/a.txt": question}
    write(chart(template=template) | files)
    (rendered,) = deployed("ConfigMap", "c", helm_values=("given.yaml",))
    assert list(rendered["data"].values()) == [expected] * len(FORMS)


def test_other_text_stays_as_it_is() -> None:
    template = HEAD + "  a: .Capabilities.APIVersions\n  b: '{{ .Values.APIVersions }} {{ .Capabilities.KubeVersion }}'"
    write(chart(template=template) | {"c/values.yaml": "APIVersions: own"})
    (rendered,) = deployed("ConfigMap", kube=V1_34)
    assert rendered["data"] == {"a": ".Capabilities.APIVersions", "b": f"own {V1_34.git_version}"}
