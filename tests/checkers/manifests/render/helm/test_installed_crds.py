"""The rewriting of the calls of ``lookup`` in a template."""

import pytest

from crdkit.checkers.manifests.render.helm.installed_crds import redirect_lookups


@pytest.mark.parametrize(
    ("template", "expected"),
    [
        (b"{{lookup a b}}", b"{{list a b@}}"),
        (b"{{- $a := lookup a\nb -}}", b"{{- $a := list a\nb@ -}}"),
        (b'{{ (lookup (a | b) ")}}\\"|").c }}', b'{{ (list (a | b) ")}}\\"|"@).c }}'),
        (b"{{ a | lookup (lookup b)| c }}", b"{{ a | list (list b@)@| c }}"),
        (b"{{/* don't */}}{{ lookup a}}", b"{{/* don't */}}{{ list a@}}"),
    ],
)
def test_call_is_redirected(template, expected):
    assert redirect_lookups(template) == expected.replace(b"@", b' | include "crdkit.lookup" | fromJson')


@pytest.mark.parametrize(
    "template",
    [b'{{ a }} lookup "a"', b"{{ `{{ lookup a }}` }}", b"{{/* lookup a */}}", b"{{ .lookup $lookup }}", b'{{ )) "'],
)
def test_other_text_is_unchanged(template):
    assert redirect_lookups(template) == template
