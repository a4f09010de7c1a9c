"""Serves ``/metrics`` in the Prometheus text format, under kube-apiserver's metric names."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

from prometheus_client import CollectorRegistry, GCCollector, ProcessCollector, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, HistogramMetricFamily, Metric

from crdkit.apimachinery.meta.histogram import Histogram, cumulative
from crdkit.apimachinery.meta.offload import run_in_thread
from crdkit.apiserver.conversion.metrics import CALL_BUCKETS, CRD_BUCKETS, CallLabels
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.observability.log_writer import LogWriter
from crdkit.apiserver.observability.metrics import BUCKETS, Metrics, RequestLabels
from crdkit.apiserver.resources.registry import Registry

CONTENT_TYPE: Final = "text/plain; version=0.0.4; charset=utf-8"
_VERB_LABELS: Final = {"create": "POST", "update": "PUT"}

_Grouped = dict[tuple[str, ...], list[Histogram]]
"""Histograms to add up, by label values."""


class MetricsHandler:
    """Serves ``/metrics``: request counts and latencies, object counts, conversion calls and dropped log lines."""

    def __init__(self, metrics: Metrics, registry: Registry, logs: Mapping[str, LogWriter]) -> None:
        self._metrics, self._registry, self._logs = metrics, registry, logs

    async def handle(self, request: HttpRequest) -> HttpResponse | None:
        """Respond to ``/metrics`` with the current metrics. Return None if the request is for another path."""
        if request.path != "/metrics":
            return None
        series = self._metrics.series()
        families = [
            _deprecated_apis(self._registry, series),
            _stored_objects(self._registry),
            *conversion_metrics(self._registry.crds.conversions.series()),
            _dropped_lines(self._logs),
        ]
        return HttpResponse(await run_in_thread(_render, series, families), content_type=CONTENT_TYPE)


class _StaticCollector:
    def __init__(self, families: list[Metric]) -> None:
        self._families = families

    def collect(self) -> Iterable[Metric]:
        return self._families


def _render(series: Mapping[RequestLabels, Histogram], families: list[Metric]) -> bytes:
    collectors = CollectorRegistry()
    collectors.register(_StaticCollector([*_request_metrics(series), *families]))
    ProcessCollector(registry=collectors)
    GCCollector(registry=collectors)
    return generate_latest(collectors)


def _request_metrics(series: Mapping[RequestLabels, Histogram]) -> Iterator[Metric]:
    labels = ("verb", "dry_run", "group", "version", "resource", "subresource", "scope", "component")
    counter = CounterMetricFamily("apiserver_request", "Number of requests served.", labels=(*labels, "code"))
    latencies: _Grouped = defaultdict(list)
    for key, histogram in series.items():
        verb = _VERB_LABELS.get(key.verb, key.verb.upper())
        values = (verb, key.dry_run, key.group, key.version, key.resource, key.subresource, key.scope, "apiserver")
        counter.add_metric((*values, str(key.code)), histogram.count)
        if key.verb != "watch":
            latencies[values].append(histogram)
    yield counter
    yield _histogram("apiserver_request", "Latency of requests other than watches.", labels, latencies, BUCKETS)


def conversion_metrics(series: Mapping[CallLabels, Histogram]) -> Iterator[Metric]:
    """Yield the metrics of conversion webhook calls, by CRD and by result."""
    by_crd: _Grouped = defaultdict(list)
    by_result: _Grouped = defaultdict(list)
    for key, histogram in series.items():
        by_crd[key.crd, key.from_version, key.to_version, "false" if key.failure else "true"].append(histogram)
        by_result["failure" if key.failure else "success", key.failure].append(histogram)
    labels = ["crd_name", "from_version", "to_version", "succeeded"]
    yield _histogram("apiserver_crd_conversion_webhook", "Conversion latency by CRD.", labels, by_crd, CRD_BUCKETS)
    labels = ["result", "failure_type"]
    counter = CounterMetricFamily("apiserver_conversion_webhook_request", "Conversion webhook calls.", labels=labels)
    for values, histograms in by_result.items():
        counter.add_metric(values, sum(histogram.count for histogram in histograms))
    yield counter
    yield _histogram("apiserver_conversion_webhook", "Conversion latency by result.", labels, by_result, CALL_BUCKETS)


def _histogram(prefix: str, summary: str, labels: Sequence[str], grouped: _Grouped, buckets: Sequence[float]) -> Metric:
    family = HistogramMetricFamily(f"{prefix}_duration_seconds", summary, labels=labels)
    for values, histograms in grouped.items():
        family.add_metric(
            values, list(cumulative(histograms, buckets)), sum(histogram.seconds for histogram in histograms)
        )
    return family


def _deprecated_apis(registry: Registry, series: Iterable[RequestLabels]) -> Metric:
    labels = ("group", "version", "resource", "subresource", "removed_release")
    family = GaugeMetricFamily("apiserver_requested_deprecated_apis", "Deprecated API versions in use.", labels=labels)
    requested = {(key.group, key.version, key.resource, key.subresource) for key in series if key.resource}
    for group, version, resource, subresource in sorted(requested):
        crd = registry.crds.get(f"{resource}.{group}")
        crd_version = crd.version(version) if crd is not None else None
        if crd_version is not None and crd_version.deprecation_warning:
            family.add_metric((group, version, resource, subresource, ""), 1)
    return family


def _stored_objects(registry: Registry) -> Metric:
    names: dict[str, str] = {}  # by storage prefix, which several resources may share
    for resource in registry.builtin():
        if resource.info.prefix:
            names.setdefault(resource.info.prefix, str(resource.info.group_resource))
    for crd in registry.crds.served():
        names.setdefault(f"/registry/{crd.group}/{crd.spec_names.plural}/", crd.name)
    family = GaugeMetricFamily("apiserver_storage_objects", "Number of stored objects.", labels=("resource",))
    for prefix, name in names.items():
        page = registry.cache.list(prefix, limit=1)
        family.add_metric((name,), len(page.entries) + page.remaining)
    return family


def _dropped_lines(logs: Mapping[str, LogWriter]) -> Metric:
    family = CounterMetricFamily("crdkit_log_lines_dropped", "Log lines that could not be written.", labels=("log",))
    for name, log in logs.items():
        family.add_metric((name,), log.dropped)
    return family
