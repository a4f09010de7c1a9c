"""A summary names the requests for alpha APIs that crdkit lacks."""

import pytest

from crdkit.testing.traces.summary import MAX_LINES
from tests.support.testing.sections import SectionBuilder

HEADING = "Requested, but not implemented by crdkit: "


def lines_after(release: str, group: str, version: str, resource: str) -> list[str]:
    """Return the summary of a request for an API, which many other rejections follow."""
    section = SectionBuilder(kubeVersion=release)
    path = f"/apis/{group}/{version}/{resource}"
    section.request(1, "list", 404, group=group, version=version, resource=resource, path=path, unserved=True)
    for number in range(2 * MAX_LINES):
        section.request(2 + number, "create", 422, message="x" * (number + 1))
    return section.summary(100)


@pytest.mark.parametrize("resource", ["podgroups", ""])
def test_other_facts_do_not_push_out_a_lacking_api(resource: str) -> None:
    lines = lines_after("1.36.3", "scheduling.k8s.io", "v1alpha2", resource)
    api = f"scheduling.k8s.io/v1alpha2/{resource}".rstrip("/")
    assert any(line.startswith(f"{HEADING}{api} (404;") for line in lines)
    assert len(lines) <= MAX_LINES


@pytest.mark.parametrize(
    ("release", "group"), [("1.36.3", "example.com"), ("1.34.3", "scheduling.k8s.io"), ("", "scheduling.k8s.io")]
)
def test_an_api_that_the_release_does_not_have_is_not_named(release: str, group: str) -> None:
    assert not any(line.startswith(HEADING) for line in lines_after(release, group, "v1alpha2", "podgroups"))
