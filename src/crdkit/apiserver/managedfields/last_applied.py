"""Migration between client-side and server-side ``kubectl apply`` through the last-applied annotation."""

from typing import Final

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.gocompat.json import JsonError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation.objectmeta import ANNOTATIONS_LIMIT
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import EMPTY, FieldSet
from crdkit.apiserver.managedfields.typed.compare import compare
from crdkit.apiserver.managedfields.typed.to_field_set import to_field_set
from crdkit.apiserver.managedfields.typed.validate import ValidationErrors, validate
from crdkit.apiserver.managedfields.versions import TypedObject

KUBECTL: Final = "kubectl"
"""The only field manager whose applies read and update the last-applied-configuration annotation."""
ANNOTATION: Final = "kubectl.kubernetes.io/last-applied-configuration"


def allowed_conflicts(live: TypedObject) -> FieldSet:
    """Return the fields that ``kubectl apply --server-side`` may take from other managers without a conflict.

    These are the fields in the object's last-applied-configuration annotation that still have the value recorded
    there. This lets users switch from client-side apply.
    """
    try:
        last = json.decode(_annotations(live.value).get(ANNOTATION, "").encode())
        validate(live.type, live.value, duplicates=False)
        validate(live.type, last, duplicates=False)
    except JsonError, ValidationErrors:
        return EMPTY
    if not isinstance(last, dict) or last.get("apiVersion") != live.api_version or not last.get("kind"):
        return EMPTY
    change = compare(live.type, last, live.value)
    return sets.difference(to_field_set(live.type, last), sets.union(change.written, change.removed))


def update_annotation(obj: JsonObject, config: JsonObject) -> None:
    """Update the last-applied-configuration annotation of ``obj``, if it has one, to the applied ``config``.

    This lets users switch back to client-side apply. The annotation is removed if it would exceed the size limit.
    """
    annotations = _annotations(obj)
    if not annotations.get(ANNOTATION):
        return
    annotations[ANNOTATION] = fmt.to_json(_without_annotation(config)) + "\n"
    if sum(len(key.encode()) + len(value.encode()) for key, value in annotations.items()) > ANNOTATIONS_LIMIT:
        del annotations[ANNOTATION]
    obj["metadata"]["annotations"] = annotations


def _without_annotation(config: JsonObject) -> JsonObject:
    if not config.get("metadata"):
        return config
    metadata = dict(config["metadata"])
    if metadata.pop("annotations", None) is not None:
        metadata["annotations"] = {key: value for key, value in _annotations(config).items() if key != ANNOTATION}
    return {**config, "metadata": metadata}


def _annotations(obj: JsonObject) -> dict[str, str]:
    """Return a copy of an object's annotations, with null values as empty strings."""
    return {key: value or "" for key, value in (obj["metadata"].get("annotations") or {}).items()}
