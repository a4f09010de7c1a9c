"""Policy rules: what they allow, what they cover, how they are told."""

from __future__ import annotations

import pytest

from crdkit.auth.attributes import NonResourceAttributes, RequestAttributes, ResourceAttributes
from crdkit.auth.rules import EVERYTHING, PolicyRule, allows, compacted, described, missing

GET_KITES = PolicyRule(verbs=("get",), groups=("g",), resources=("kites",))


def on(verb: str, resource: str, *, name: str = "", subresource: str = "", group: str = "g") -> ResourceAttributes:
    return ResourceAttributes(verb, group, resource, "default", name, subresource)


@pytest.mark.parametrize(
    ("rule", "action", "allowed"),
    [
        (GET_KITES, on("get", "kites"), True),
        (GET_KITES, on("list", "kites"), False),
        (GET_KITES, on("get", "boats"), False),
        (GET_KITES, on("get", "kites", group="h"), False),
        (GET_KITES, on("get", "kites", subresource="status"), False),
        (GET_KITES._replace(verbs=("*",)), on("juggle", "kites"), True),
        (GET_KITES._replace(groups=("*",)), on("get", "kites", group="h"), True),
        (GET_KITES._replace(resources=("*",)), on("get", "kites", subresource="status"), True),
        (GET_KITES._replace(resources=("kites/status",)), on("get", "kites", subresource="status"), True),
        (GET_KITES._replace(resources=("kites/status",)), on("get", "kites"), False),
        (GET_KITES._replace(resources=("*/scale",)), on("get", "kites", subresource="scale"), True),
        (GET_KITES._replace(resources=("*/scale",)), on("get", "kites"), False),
        (GET_KITES._replace(names=("a",)), on("get", "kites", name="a"), True),
        (GET_KITES._replace(names=("a",)), on("get", "kites", name="b"), False),
        (GET_KITES._replace(names=("a",)), on("get", "kites"), False),
        (GET_KITES, NonResourceAttributes("get", "/kites"), False),
        (PolicyRule(verbs=("get",), urls=("/a",)), NonResourceAttributes("get", "/a"), True),
        (PolicyRule(verbs=("get",), urls=("/a",)), NonResourceAttributes("get", "/a/b"), False),
        (PolicyRule(verbs=("get",), urls=("/a/*",)), NonResourceAttributes("get", "/a/b/c"), True),
        (PolicyRule(verbs=("get",), urls=("/a/*",)), NonResourceAttributes("get", "/a"), False),
        (PolicyRule(verbs=("get",), urls=("*",)), NonResourceAttributes("get", "/x"), True),
        (PolicyRule(verbs=("get",), urls=("*",)), NonResourceAttributes("post", "/x"), False),
        (PolicyRule(verbs=("get",), urls=("*",)), on("get", "kites"), False),
    ],
)
def test_a_rule_allows_what_it_names(rule: PolicyRule, action: RequestAttributes, allowed: bool) -> None:
    assert allows(rule, action) is allowed


@pytest.mark.parametrize(
    ("held", "wanted", "lacking"),
    [
        ((GET_KITES,), GET_KITES, []),
        ((), GET_KITES, [GET_KITES]),
        (EVERYTHING, PolicyRule(verbs=("*",), groups=("*",), resources=("*",)), []),
        (EVERYTHING, PolicyRule(verbs=("get",), urls=("/a",)), []),
        ((GET_KITES,), GET_KITES._replace(verbs=("get", "delete")), [GET_KITES._replace(verbs=("delete",))]),
        ((GET_KITES,), GET_KITES._replace(names=("a",)), []),
        ((GET_KITES._replace(names=("a",)),), GET_KITES, [GET_KITES]),
        ((GET_KITES._replace(names=("a",)),), GET_KITES._replace(names=("a", "b")), [GET_KITES._replace(names=("b",))]),
        ((GET_KITES._replace(resources=("*/status",)),), GET_KITES._replace(resources=("kites/status",)), []),
        ((GET_KITES,), GET_KITES._replace(verbs=("*",)), [GET_KITES._replace(verbs=("*",))]),
        (
            (PolicyRule(verbs=("get",), urls=("/a/*",)),),
            PolicyRule(verbs=("get",), urls=("/a/b", "/c")),
            [PolicyRule(verbs=("get",), urls=("/c",))],
        ),
    ],
)
def test_what_is_not_covered_is_missing(
    held: tuple[PolicyRule, ...], wanted: PolicyRule, lacking: list[PolicyRule]
) -> None:
    assert missing(held, [wanted]) == lacking


def test_rules_that_differ_by_verb_are_told_as_one() -> None:
    parts = [GET_KITES, GET_KITES._replace(verbs=("list",)), GET_KITES._replace(names=("a",))]
    assert compacted(parts) == [GET_KITES._replace(names=("a",)), GET_KITES._replace(verbs=("get", "list"))]


@pytest.mark.parametrize(
    ("rule", "text"),
    [
        (GET_KITES, '{APIGroups:["g"], Resources:["kites"], Verbs:["get"]}'),
        (
            GET_KITES._replace(names=("a", "b")),
            '{APIGroups:["g"], Resources:["kites"], ResourceNames:["a" "b"], Verbs:["get"]}',
        ),
        (PolicyRule(verbs=("get",), urls=("/a",)), '{NonResourceURLs:["/a"], Verbs:["get"]}'),
    ],
)
def test_a_rule_is_described(rule: PolicyRule, text: str) -> None:
    assert described(rule) == text
