"""Create the converter for a CRD's ``spec.conversion``."""

from dataclasses import field

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.conversion.converter import Converter, NoneConverter
from crdkit.apiserver.conversion.metrics import ConversionMetrics
from crdkit.apiserver.webhooks.caller import Caller
from crdkit.apiserver.webhooks.client import HttpCaller


@record
class ConverterFactory:
    """Creates the version converter for each CRD. Webhook converters share one HTTP client and one set of metrics."""

    caller: Caller = field(default_factory=HttpCaller)
    metrics: ConversionMetrics = field(default_factory=ConversionMetrics)
    stand_in: Caller | None = None
    """Gets the calls of all conversion webhooks, if it is set. Admission webhooks still use ``caller``."""

    def converter(self, crd_name: str, conversion: JsonObject, kube: KubeVersion) -> Converter:
        """Return the converter for a validated and defaulted ``spec.conversion``."""
        if conversion.get("strategy") == "Webhook":
            from crdkit.apiserver.conversion.webhook import WebhookConverter  # noqa: PLC0415 (few CRDs have a webhook)

            return WebhookConverter(crd_name, conversion, self.stand_in or self.caller, self.metrics, kube=kube)
        return NoneConverter()
