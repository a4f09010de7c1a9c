"""Tests for the helpers for object keys."""

import pytest

from crdkit.explore.transcripts.keys import has_name, is_derived
from tests.support.explore.builders import claim, kite, make, owned


@pytest.mark.parametrize("text", ["web", "web-config", "default/web", "website and web", "my.web.example"])
def test_a_name_between_separators_is_found(text: str) -> None:
    assert has_name(text, "web")


@pytest.mark.parametrize("text", ["", "web2", "cobweb", "website and cobwebs"])
def test_a_name_within_a_word_is_not_found(text: str) -> None:
    assert not has_name(text, "web")


def test_no_text_has_an_empty_name() -> None:
    assert not has_name("a - b", "")


def test_only_the_claim_of_an_ephemeral_volume_is_derived() -> None:
    assert [is_derived(owned(claim("1Gi"), owner)) for owner in (make("Pod"), kite())] == [True, False]


def test_only_an_api_service_that_the_server_manages_is_derived() -> None:
    labels = {"kube-aggregator.kubernetes.io/automanaged": "true"}
    assert is_derived(make("APIService", metadata={"labels": labels}))
    assert not is_derived(make("APIService"))
