"""Latency histograms of conversion webhook calls, exported by ``/metrics``."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.histogram import Histogram

CRD_BUCKETS: Final = tuple(0.001 * 2**power for power in range(15))
CALL_BUCKETS: Final = (0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 20.0, 30.0, 45.0, 60.0)
"""Bucket bounds in seconds, as in kube-apiserver's per-CRD and overall conversion latency histograms."""
_BUCKETS: Final = tuple(sorted({*CRD_BUCKETS, *CALL_BUCKETS}))
_MAX_SERIES: Final = 10_000

SUCCESS: Final = ""
CALL_FAILED: Final = "conversion_webhook_call_failure"
MALFORMED: Final = "conversion_webhook_malformed_response_failure"
PARTIAL: Final = "conversion_webhook_partial_response_failure"
INVALID_OBJECT: Final = "conversion_webhook_invalid_converted_object_failure"


class CallLabels(NamedTuple):
    """The Prometheus labels of a conversion webhook call. ``failure`` is the type of failure, or empty on success."""

    crd: str
    from_version: str
    to_version: str
    failure: str


class ConversionMetrics:
    """Latency histograms of conversion webhook calls, one for each CRD, pair of versions and outcome.

    Their number is limited; beyond the limit, the oldest histogram is dropped.
    """

    def __init__(self) -> None:
        self._series: dict[CallLabels, Histogram] = {}

    def observe(self, labels: CallLabels, seconds: float) -> None:
        """Record how many seconds a call to a conversion webhook took."""
        series = self._series.get(labels)
        if series is None:
            if len(self._series) >= _MAX_SERIES:
                del self._series[next(iter(self._series))]
            series = self._series[labels] = Histogram(_BUCKETS)
        series.observe(seconds)

    def series(self) -> Mapping[CallLabels, Histogram]:
        """Return the latency histograms of conversion webhook calls, keyed by their Prometheus labels."""
        return dict(self._series)
