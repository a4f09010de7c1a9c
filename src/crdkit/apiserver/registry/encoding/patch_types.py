"""The media types of PATCH requests."""

from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.meta.status import unsupported_media_type

JSON_PATCH: Final = "application/json-patch+json"
MERGE_PATCH: Final = "application/merge-patch+json"
STRATEGIC_PATCH: Final = "application/strategic-merge-patch+json"
APPLY_PATCH: Final = "application/apply-patch+yaml"

CUSTOM_PATCH_TYPES: Final = (JSON_PATCH, MERGE_PATCH, APPLY_PATCH)
BUILTIN_PATCH_TYPES: Final = (JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH, APPLY_PATCH)


def check_patch_type(content_type: str, accepted: Sequence[str]) -> str:
    """Return the patch type in a Content-Type header. Raises `StatusError` (415) if it is not an accepted one."""
    patch_type = content_type.partition(";")[0]
    if patch_type not in accepted:
        raise unsupported_media_type(accepted)
    return patch_type
