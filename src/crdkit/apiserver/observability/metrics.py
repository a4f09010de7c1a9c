"""Collects request counts and latencies.

Serving them at ``/metrics`` is left to the `exposition` module, so that prometheus-client is not imported until the
first scrape.
"""

from collections.abc import Callable, Mapping
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.histogram import Histogram
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.observability import health

BUCKETS: Final = (0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60)
"""The upper bounds of kube-apiserver's latency buckets, in seconds."""
MAX_SERIES: Final = 10_000
"""The oldest series are dropped beyond this number. A hundred CRDs need about 2,000."""
SWEEP_EVERY: Final = 500
"""The series of deleted CRDs are dropped each time this many new series have been added."""

_PATHS: Final = {"/", "/api", "/api/v1", "/apis", "/metrics", "/openapi/v2", "/openapi/v3", "/version", *health.PATHS}
_METHODS: Final = {"get", "head", "post", "put", "patch", "delete", "options"}


class RequestLabels(NamedTuple):
    """The Prometheus labels by which requests are counted, as in the ``apiserver_request_total`` metric."""

    verb: str
    group: str = ""
    version: str = ""
    resource: str = ""
    subresource: str = ""
    scope: str = ""
    dry_run: str = ""
    code: int = 0


_LabelValues = tuple[str, str, str, str, str, str, str, int]
"""The fields of `RequestLabels` as an ordinary tuple, which is much cheaper to create."""


class Metrics:
    """Collects request latency histograms.

    A request's group, version and resource become labels only if ``is_served`` returns True for them, so that
    clients cannot create arbitrary time series.
    """

    def __init__(self, is_served: Callable[[str, str, str], bool]) -> None:
        self._is_served = is_served
        self._series: dict[_LabelValues, Histogram] = {}
        self._series_created = 0

    def observe(self, request: HttpRequest, response: HttpResponse, seconds: float) -> None:
        """Count a request and its latency."""
        labels = self._labels(request, response.code)
        (self._series.get(labels) or self._add_series(labels)).observe(seconds)

    def series(self) -> Mapping[RequestLabels, Histogram]:
        """Return the latency histogram for each combination of labels.

        The mapping is a copy; the histograms are not.
        """
        return {RequestLabels(*labels): histogram for labels, histogram in self._series.copy().items()}

    def _labels(self, request: HttpRequest, code: int) -> _LabelValues:
        info, verb = request.info, request.info.verb
        if request.routed:
            if verb == "patch" and request.headers.get(b"content-type").startswith("application/apply-patch"):
                verb = "apply"
            scope = "resource" if info.name else "namespace" if info.namespace else "cluster"
            dry_run = "All" if "dryRun" in request.query else ""
            return verb, info.group, info.version, info.resource, info.subresource, scope, dry_run, code
        if not info.is_resource:
            path = info.path if info.path in _PATHS else ""
            return RequestLabels(verb if verb in _METHODS else "other", subresource=path, code=code)
        if self._is_served(info.group, info.version, info.resource):
            return RequestLabels(verb, info.group, info.version, info.resource, code=code)
        return RequestLabels(verb, code=code)

    def _add_series(self, labels: _LabelValues) -> Histogram:
        self._series_created += 1
        if self._series_created % SWEEP_EVERY == 0:
            for old in self.series():
                if old.resource and not self._is_served(old.group, old.version, old.resource):
                    del self._series[old]
        if len(self._series) >= MAX_SERIES:
            del self._series[next(iter(self._series))]
        self._series[labels] = Histogram(BUCKETS)
        return self._series[labels]
