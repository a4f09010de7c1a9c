"""The Available condition of APIServices."""

from typing import Final

from crdkit.apimachinery.meta.types import JsonObject

LOCAL_CONDITION: Final = {
    "type": "Available",
    "status": "True",
    "lastTransitionTime": None,
    "reason": "Local",
    "message": "Local APIServices are always available",
}


def describe_availability(api_service: JsonObject) -> str:
    """Format an APIService's Available condition for a table cell, such as ``True`` or ``False (MissingEndpoints)``."""
    for condition in api_service["status"].get("conditions", ()):
        if condition["type"] == "Available":
            status: str = condition["status"]
            return f"{status} ({condition['reason']})" if status != "True" and "reason" in condition else status
    return "Unknown"
