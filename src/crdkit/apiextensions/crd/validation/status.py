"""Validation of a CRD's status."""

from collections.abc import Iterator

from crdkit.apiextensions.crd.validation.names import check_names
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject


def check_status(status: JsonObject, at: FieldPath) -> Iterator[FieldError]:
    """Validate a CRD's ``status.acceptedNames``. Its conditions are not validated."""
    yield from check_names(status["acceptedNames"], at / "acceptedNames")


def check_stored_versions(
    stored: list[str] | None, versions: list[JsonObject] | None, at: FieldPath
) -> Iterator[FieldError]:
    """Require storedVersions to include the storage version and to list only versions in the spec."""
    if not stored:
        yield errors.invalid(at, fmt.strings(stored), "must have at least one stored version")
        return
    unmatched = {name: index for index, name in enumerate(stored)}
    for version in versions or ():
        if version["name"] in unmatched:
            del unmatched[version["name"]]
        elif version["storage"]:
            yield errors.invalid(at, fmt.strings(stored), f"must have the storage version {version['name']}")
    for name, index in unmatched.items():
        detail = (
            f"missing from spec.versions; {name} was previously a storage version, and must remain in spec.versions"
            f" until a storage migration ensures no data remains persisted in {name} and removes {name} from"
            " status.storedVersions"
        )
        yield errors.invalid(at.index(index), name, detail)
