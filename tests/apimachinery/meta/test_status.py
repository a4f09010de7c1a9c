import pytest

from crdkit.apimachinery.meta import status
from crdkit.apimachinery.meta.errors import required
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.status import GroupResource, StatusError
from crdkit.apimachinery.meta.version import V1_36

RESOURCE = GroupResource("a.io", "boxes")


@pytest.mark.parametrize(
    ("error", "message"),
    [
        (status.not_found(RESOURCE, 'a"\n'), r'boxes.a.io "a\"\n" not found'),
        (status.already_exists(RESOURCE, "é\u00a0"), r'boxes.a.io "é\u00a0" already exists'),
        (
            status.invalid(RESOURCE, "a\\", [required(SPEC)], V1_36),
            r'boxes.a.io "a\\" is invalid: spec: Required value',
        ),
        (status.forbidden(RESOURCE, "", "no"), "boxes.a.io is forbidden: no"),
    ],
)
def test_names_are_quoted(error: StatusError, message: str) -> None:
    assert error.status["message"] == message
