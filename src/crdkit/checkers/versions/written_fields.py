"""Makes a converted object look like a manifest again, by undoing what a server does to an object that it reads."""

from collections.abc import Iterator

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apiextensions.schema.defaulting import Defaulter
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy, deep_equal, is_empty


def remove_defaults(value: Json, written: Json, schema: Structural, path: FieldPath = ROOT) -> Iterator[FieldPath]:
    """Remove the fields that are not in ``written``, and that the schema's defaults would bring back, in place.

    Yields the path of each other field that is not in ``written``. It stays, since the object would change without it.
    """
    if isinstance(value, list) and isinstance(written, list) and len(value) == len(written) and schema.items:
        for index, (item, own) in enumerate(zip(value, written, strict=True)):
            yield from remove_defaults(item, own, schema.items, path.index(index))
    elif isinstance(value, dict):
        for name, item in list(value.items()):
            own = written.get(name, ABSENT) if isinstance(written, dict) else ABSENT
            child = schema.properties.get(name) or schema.values or Structural()
            # A webhook in Go returns a zero, instead of nothing, for a missing field without omitempty.
            is_written = own is not ABSENT and (isinstance(own, dict) or deep_equal(own, item))
            if not is_written and name in schema.properties and _is_default(item, child):
                del value[name]
            else:
                yield from remove_defaults(item, own, child, path / name)
    elif not deep_equal(value, written):
        yield path


def _is_default(value: Json, schema: Structural) -> bool:
    if not schema.has_default:
        return False
    defaulter, pair = Defaulter(schema), [deep_copy(value), deep_copy(schema.default)]
    for index in range(len(pair)):
        defaulter.apply(pair[index])
    return deep_equal(*pair)


def with_blanks(converted: JsonObject, manifest: JsonObject, coerced: JsonObject, version: CRDVersion) -> JsonObject:
    """Return an object with the nulls and empty metadata of its ``manifest``, unless they matter in its ``version``.

    ``coerced`` is the manifest after a server has removed them.
    """
    restored: JsonObject = deep_copy(converted)
    _restore(restored, manifest, coerced)
    version.compiled.prune(restored)
    check = deep_copy(restored)
    version.compiled.coerce(check)
    return restored if deep_equal(check, converted) else converted


def _restore(value: Json, manifest: Json, coerced: Json) -> None:
    if all(isinstance(item, list) for item in (value, manifest, coerced)) and len(value) == len(manifest):
        for items in zip(value, manifest, coerced, strict=True):
            _restore(*items)
    elif all(isinstance(item, dict) for item in (value, manifest, coerced)):
        for name, item in manifest.items():
            if name in coerced:
                _restore(value.get(name), item, coerced[name])
            elif is_empty(item):
                value.setdefault(name, item)
