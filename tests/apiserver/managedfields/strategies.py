"""Hypothesis strategies for a schema with structs, maps, sets, map lists, atomic and untyped fields."""

from typing import Any

from hypothesis import strategies as st

from tests.support.apiserver.field_managers import INTEGER, PRESERVE_UNKNOWN, STRING, obj

ITEM: Any = obj(port=INTEGER, proto={"type": "string", "default": "TCP"}, note=STRING, more=obj(a=STRING, b=STRING))
EVERYTHING: Any = obj(
    size=INTEGER,
    color={"type": "string", "nullable": True},
    nested=obj(a=STRING, deep=obj(x=INTEGER, y=INTEGER)),
    bag={"type": "object", "additionalProperties": STRING},
    things={"type": "object", "additionalProperties": obj(a=STRING, b=STRING)},
    whole={"type": "object", "additionalProperties": STRING, "x-kubernetes-map-type": "atomic"},
    order={"type": "array", "items": STRING},
    tags={"type": "array", "items": STRING, "x-kubernetes-list-type": "set"},
    listeners={
        "type": "array",
        "items": ITEM,
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["port", "proto"],
    },
    either={"x-kubernetes-int-or-string": True},
    free=PRESERVE_UNKNOWN,
)

_STRINGS = st.sampled_from(("x", "y", "z"))
_NAMES = st.sampled_from(("a", "b", "c"))
_NUMBERS = st.integers(1, 3)
_AB = st.fixed_dictionaries({}, optional={"a": _STRINGS, "b": _STRINGS})
_FREE = st.recursive(
    st.one_of(st.booleans(), st.integers(0, 2), _STRINGS),
    lambda below: st.one_of(st.lists(below, max_size=2), st.dictionaries(_NAMES, below, max_size=2)),
    max_leaves=6,
)
_LISTENERS = st.lists(
    st.fixed_dictionaries(
        {"port": _NUMBERS}, optional={"proto": st.sampled_from(("TCP", "UDP")), "note": _STRINGS, "more": _AB}
    ),
    max_size=4,
    unique_by=lambda item: (item["port"], item.get("proto", "TCP")),
)

SPECS = st.fixed_dictionaries(
    {},
    optional={
        "size": _NUMBERS,
        "color": st.one_of(st.none(), _STRINGS),
        "nested": st.fixed_dictionaries(
            {}, optional={"a": _STRINGS, "deep": st.fixed_dictionaries({}, optional={"x": _NUMBERS, "y": _NUMBERS})}
        ),
        "bag": st.dictionaries(_NAMES, _STRINGS, max_size=3),
        "things": st.dictionaries(_NAMES, _AB, max_size=2),
        "whole": st.dictionaries(_NAMES, _STRINGS, max_size=2),
        "order": st.lists(_STRINGS, max_size=3),
        "tags": st.lists(_STRINGS, max_size=3, unique=True),
        "listeners": _LISTENERS,
        "either": st.one_of(_NUMBERS, _STRINGS),
        "free": st.dictionaries(_NAMES, _FREE, max_size=3),
    },
)
"""Valid specs without duplicate list keys."""
