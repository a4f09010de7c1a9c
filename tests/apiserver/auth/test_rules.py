"""Matching, comparing and formatting policy rules."""

import pytest

from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.escalation import find_missing
from crdkit.apiserver.auth.rules import EVERYTHING, PolicyRule, allows, compact, describe, expand

GET_KITES = PolicyRule(verbs=("get",), groups=("g",), resources=("kites",))


def resource_request(
    verb: str, resource: str, *, name: str = "", subresource: str = "", group: str = "g"
) -> RequestAttributes:
    return RequestAttributes(verb, group, resource, "default", name, subresource)


@pytest.mark.parametrize(
    ("rule", "attributes", "allowed"),
    [
        (GET_KITES, resource_request("get", "kites"), True),
        (GET_KITES, resource_request("list", "kites"), False),
        (GET_KITES, resource_request("get", "boats"), False),
        (GET_KITES, resource_request("get", "kites", group="h"), False),
        (GET_KITES, resource_request("get", "kites", subresource="status"), False),
        (GET_KITES._replace(verbs=("*",)), resource_request("juggle", "kites"), True),
        (GET_KITES._replace(groups=("*",)), resource_request("get", "kites", group="h"), True),
        (GET_KITES._replace(resources=("*",)), resource_request("get", "kites", subresource="status"), True),
        (GET_KITES._replace(resources=("kites/status",)), resource_request("get", "kites", subresource="status"), True),
        (GET_KITES._replace(resources=("kites/status",)), resource_request("get", "kites"), False),
        (GET_KITES._replace(resources=("*/scale",)), resource_request("get", "kites", subresource="scale"), True),
        (GET_KITES._replace(resources=("*/scale",)), resource_request("get", "kites"), False),
        (GET_KITES._replace(names=("a",)), resource_request("get", "kites", name="a"), True),
        (GET_KITES._replace(names=("a",)), resource_request("get", "kites", name="b"), False),
        (GET_KITES._replace(names=("a",)), resource_request("get", "kites"), False),
        (GET_KITES, RequestAttributes.for_path("get", "/kites"), False),
        (PolicyRule(verbs=("get",), urls=("/a",)), RequestAttributes.for_path("get", "/a"), True),
        (PolicyRule(verbs=("get",), urls=("/a",)), RequestAttributes.for_path("get", "/a/b"), False),
        (PolicyRule(verbs=("get",), urls=("/a/*",)), RequestAttributes.for_path("get", "/a/b/c"), True),
        (PolicyRule(verbs=("get",), urls=("/a/*",)), RequestAttributes.for_path("get", "/a"), False),
        (PolicyRule(verbs=("get",), urls=("*",)), RequestAttributes.for_path("get", "/x"), True),
        (PolicyRule(verbs=("get",), urls=("*",)), RequestAttributes.for_path("post", "/x"), False),
        (PolicyRule(verbs=("get",), urls=("*",)), resource_request("get", "kites"), False),
    ],
)
def test_allows(rule: PolicyRule, attributes: RequestAttributes, allowed: bool) -> None:
    assert allows(rule, attributes) is allowed


@pytest.mark.parametrize(
    ("held", "requested", "missing"),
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
async def test_find_missing(held: tuple[PolicyRule, ...], requested: PolicyRule, missing: list[PolicyRule]) -> None:
    assert await find_missing(held, [requested]) == (missing, False)


def test_compact_merges_verbs() -> None:
    rules = [GET_KITES._replace(verbs=("list", "get"), names=names) for names in ((), ("a",), ("b",))]
    assert compact([permission for rule in rules for permission in expand(rule)]) == rules


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        (GET_KITES, '{APIGroups:["g"], Resources:["kites"], Verbs:["get"]}'),
        (
            GET_KITES._replace(names=("a", "b")),
            '{APIGroups:["g"], Resources:["kites"], ResourceNames:["a" "b"], Verbs:["get"]}',
        ),
        (PolicyRule(verbs=("get",), urls=("/a",)), '{NonResourceURLs:["/a"], Verbs:["get"]}'),
    ],
)
def test_describe(rule: PolicyRule, expected: str) -> None:
    assert describe(rule) == expected
