"""StorageVersionMigrations."""

from tests.support.apiserver.resources import create_errors, update_errors

KIND = "StorageVersionMigration"


def test_the_resource_is_required():
    assert create_errors(KIND, {}) == ["spec.resource.resource: Required value: resource is required to be set"]


def test_the_resource_is_immutable():
    pods, secrets = ({"spec": {"resource": {"resource": name}}} for name in ("pods", "secrets"))
    assert update_errors(KIND, pods, pods) == []
    [error] = update_errors(KIND, pods, secrets)
    assert error.endswith("field is immutable")
