"""Implements JSON Merge Patch (RFC 7386).

It deviates from the RFC as kube-apiserver does: the patch ``{"a": [{"b": null}]}`` sets the list ``a`` to ``[{}]``.
"""

from crdkit.apimachinery.meta.types import Json, JsonObject


def apply_patch(target: Json, patch: JsonObject) -> JsonObject:
    """Return the result of applying a JSON merge patch.

    ``target`` is not modified, but unchanged parts are not copied.
    """
    result: JsonObject = dict(target) if type(target) is dict else {}
    for name, value in patch.items():
        if value is None:
            result.pop(name, None)
        elif type(value) is dict:
            result[name] = apply_patch(result.get(name), value)
        else:
            # Objects inside a list lose their null fields, unless the list replaces an object.
            result[name] = value if type(result.get(name)) is dict else _without_null_fields(value)
    return result


def _without_null_fields(value: Json) -> Json:
    if type(value) is list:
        return [_without_null_fields(item) for item in value]
    return apply_patch(None, value) if type(value) is dict else value
