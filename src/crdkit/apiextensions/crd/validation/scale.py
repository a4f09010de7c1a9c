"""Validation of the scale subresource."""

from collections.abc import Iterator

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject


def check_subresources(subresources: JsonObject | None, at: FieldPath) -> Iterator[FieldError]:
    """Validate the JSON paths of the scale subresource. Only their prefixes are checked."""
    scale = (subresources or {}).get("scale")
    if scale is None:
        return
    at = at / "scale"
    yield from _check_replicas(scale["specReplicasPath"], ".spec", at / "specReplicasPath")
    yield from _check_replicas(scale["statusReplicasPath"], ".status", at / "statusReplicasPath")
    if selector := scale.get("labelSelectorPath"):
        at = at / "labelSelectorPath"
        if not selector.startswith("."):
            yield _not_simple(selector, at)
        elif not selector.startswith((".spec.", ".status.")):
            shown = fmt.Typed(selector, fmt.quote(selector))
            yield errors.invalid(at, shown, "should be a json path under either .spec or .status")


def _check_replicas(path: str, prefix: str, at: FieldPath) -> Iterator[FieldError]:
    if not path:
        yield errors.required(at)
    elif not path.startswith("."):
        yield _not_simple(path, at)
    elif not path.startswith(f"{prefix}."):
        yield errors.invalid(at, path, f"should be a json path under {prefix}")


def _not_simple(path: str, at: FieldPath) -> FieldError:
    return errors.invalid(at, path, "must be a simple json path starting with .")
