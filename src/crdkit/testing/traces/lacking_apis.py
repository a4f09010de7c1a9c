"""Finds the requests for alpha APIs that kube-apiserver can serve and crdkit cannot.

``--runtime-config=api/all=true`` turns those on without naming them, so the server starts, and responds 404.
"""

from collections.abc import Sequence

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import lacking_resources
from crdkit.apiserver.trace.lines import Request
from crdkit.testing.traces.facts import Fact
from crdkit.testing.traces.reading import Section


def find(sections: Sequence[Section]) -> list[Fact]:
    """Return one fact that names every such API that was requested, or no fact."""
    requests: dict[str, Request] = {}
    for section in sections:
        missed = [request for request in section.of_type(Request) if request.code == 404 and "alpha" in request.path]
        lacking = _lacking_apis(section.kube_version) if missed else ()
        requests |= {api: request for request in missed if (api := _api_of(request)) in lacking}
    if not requests:
        return []
    text = f"{', '.join(requests)} (404; kube-apiserver serves alpha APIs if --runtime-config turns them on)"
    return [Fact(text, next(iter(requests.values())))]


def _lacking_apis(release: str) -> set[str]:
    """Return the lacking resources, and their versions, whose discovery a client may request first."""
    try:
        resources = lacking_resources(KubeVersion.parse(release, lambda _: None))
    except ValueError:  # The section has lost its first line, so its release is not known.
        return set()
    return {*resources, *(resource.rpartition("/")[0] for resource in resources)}


def _api_of(request: Request) -> str:
    if request.resource:
        return f"{request.group}/{request.version}/{request.resource}"
    return request.path.removeprefix("/apis/").rstrip("/")
