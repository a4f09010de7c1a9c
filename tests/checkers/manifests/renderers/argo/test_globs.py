"""Glob patterns match as in Argo CD, and a malformed or huge one matches nothing."""

from __future__ import annotations

import pytest

from crdkit.checkers.manifests.renderers.argo import globs


@pytest.mark.parametrize(
    ("pattern", "text", "as_text", "as_path"),
    [
        ("apps/*", "apps/web", True, True),
        ("apps/*", "apps/web/base", True, False),
        ("apps/**/*.{yaml,json}", "apps/web/.base/a.json", True, True),
        ("*.{yaml,json}", "a.yml", False, False),
        (r"\{a,b\}", "{a,b}", True, True),
        (r"\{a,b\}", "a", False, False),
        ("{a,b}" * 40, "a" * 40, False, False),
        ("{1..999999999}", "1", False, False),
    ],
)
def test_matching(pattern: str, text: str, as_text: bool, as_path: bool) -> None:
    assert globs.matches_text(pattern, text) is as_text
    assert globs.matches_path(pattern, text, double_star=True) is as_path


def test_braces_can_be_literal() -> None:
    assert globs.matches_text("{a,b}*", "{a,b}c", braces=False)
    assert not globs.matches_path("{a,b}", "a")
