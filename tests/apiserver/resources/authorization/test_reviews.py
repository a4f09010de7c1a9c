"""Access reviews and rules reviews."""

import pytest

from tests.support.apiserver.resources import create_errors


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ({"user": "a"}, "exactly one of nonResourceAttributes or resourceAttributes must be specified"),
        ({"resourceAttributes": {}}, "at least one of user or group must be specified"),
        (
            {"user": "a", "resourceAttributes": {}, "nonResourceAttributes": {}},
            "in combination with resourceAttributes",
        ),
        ({"user": "a", "resourceAttributes": {"labelSelector": {}}}, "requirements or rawSelector is required"),
    ],
)
def test_rejects_an_ambiguous_review(spec, message):
    [error] = create_errors("SubjectAccessReview", {"metadata": {}, "spec": spec})
    assert error.endswith(message)


@pytest.mark.parametrize(("namespace", "code"), [("default", 201), ("other", 422)])
async def test_a_local_review_is_limited_to_its_namespace(objects, namespace, code):
    body = {"spec": {"user": "a", "resourceAttributes": {"namespace": namespace}}}
    assert (await objects.request("create", "LocalSubjectAccessReview", "", body)).code == code


async def test_a_rules_review_needs_a_namespace(objects):
    assert (await objects.request("create", "SelfSubjectRulesReview", "", {})).message == "no namespace on request"
