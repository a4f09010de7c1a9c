"""The CA bundle of a conversion webhook, which must be valid for the CRD to become established."""

from __future__ import annotations

from crdkit.meta.paths import FieldPath
from crdkit.meta.types import JsonObject


def has_valid_ca_bundle(conversion: JsonObject | None) -> bool:
    """Return whether the CA bundle in ``spec.conversion`` is valid or absent."""
    bundle = (((conversion or {}).get("webhook") or {}).get("clientConfig") or {}).get("caBundle")
    if not bundle:
        return True
    from crdkit.meta.validation.webhook_client import check_ca_bundle  # noqa: PLC0415 (few CRDs have a webhook)

    return not any(check_ca_bundle(bundle, FieldPath()))
