"""The media types of PATCH requests."""

import pytest

from crdkit.apimachinery.meta.status import StatusError
from crdkit.apiserver.registry.encoding.patch_types import CUSTOM_PATCH_TYPES, check_patch_type


def test_custom_resources_reject_strategic_merge_patch() -> None:
    check_patch_type("application/merge-patch+json; charset=utf-8", CUSTOM_PATCH_TYPES)
    with pytest.raises(StatusError) as error:
        check_patch_type("application/strategic-merge-patch+json", CUSTOM_PATCH_TYPES)
    assert str(error.value) == (
        "the body of the request was in an unknown format - accepted media types include: "
        "application/json-patch+json, application/merge-patch+json, application/apply-patch+yaml"
    )
