"""Metrics of conversion webhook calls."""

from crdkit.apiserver.conversion.metrics import CALL_FAILED, SUCCESS, CallLabels, ConversionMetrics
from crdkit.apiserver.observability.exposition import conversion_metrics


def test_calls_are_grouped_by_crd_and_by_result() -> None:
    calls = ConversionMetrics()
    calls.observe(CallLabels("kites.example.com", "v1", "v2", SUCCESS), 0.006)
    calls.observe(CallLabels("kites.example.com", "v2", "v1", SUCCESS), 0.03)
    calls.observe(CallLabels("kites.example.com", "v1", "v2", CALL_FAILED), 30.5)
    samples = {
        (sample.name, *sample.labels.values()): sample.value
        for family in conversion_metrics(calls.series())
        for sample in family.samples
        if not sample.name.endswith("_sum")
    }
    crd, all_calls = (
        "apiserver_crd_conversion_webhook_duration_seconds",
        "apiserver_conversion_webhook_duration_seconds",
    )
    assert samples[f"{crd}_count", "kites.example.com", "v1", "v2", "true"] == 1
    assert samples[f"{crd}_bucket", "kites.example.com", "v1", "v2", "true", "0.004"] == 0
    assert samples[f"{crd}_bucket", "kites.example.com", "v1", "v2", "true", "0.008"] == 1
    assert samples[f"{crd}_bucket", "kites.example.com", "v1", "v2", "false", "16.384"] == 0
    assert samples[f"{crd}_bucket", "kites.example.com", "v1", "v2", "false", "+Inf"] == 1
    assert samples["apiserver_conversion_webhook_request_total", "success", ""] == 2
    assert samples["apiserver_conversion_webhook_request_total", "failure", CALL_FAILED] == 1
    assert samples[f"{all_calls}_bucket", "success", "", "0.01"] == 1
    assert samples[f"{all_calls}_bucket", "success", "", "0.05"] == 2
    assert samples[f"{all_calls}_bucket", "failure", CALL_FAILED, "45"] == 1
