"""The order and paths of the errors of combined checks."""

from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.resources.builtin.checks import NON_NEGATIVE, one_of
from crdkit.apiserver.resources.builtin.rules import Required, Scope, each_unique, first_failure, must_set, struct


def reported(check, value):
    return [f"{error.path} {error.kind.name}" for error in check(value, SPEC, Scope(V1_36))]


def test_struct_checks_fields_in_declared_order_and_then_the_whole_object():
    check = struct(must_set("d"), b=NON_NEGATIVE, a=Required(), c=NON_NEGATIVE)
    assert reported(check, {"a": "", "b": -1, "c": None}) == ["spec.b INVALID", "spec.a REQUIRED", "spec.d REQUIRED"]


def test_must_set_accepts_empty_values_but_not_null():
    assert reported(must_set("a", "b"), {"a": {}, "b": None}) == ["spec.b REQUIRED"]


def test_a_duplicate_is_reported_before_the_errors_of_later_items():
    assert reported(each_unique(one_of("a")), ["a", "a", "b"]) == ["spec[1] DUPLICATE", "spec[2] NOT_SUPPORTED"]


def test_empty_keys_can_be_allowed_to_repeat():
    values = [{"name": name} for name in ("", "", "a", "a")]
    assert reported(each_unique(struct(), "name", ignore_empty=True), values) == ["spec[3].name DUPLICATE"]


def test_first_failure_skips_later_checks():
    assert reported(first_failure(must_set("a"), must_set("b"), must_set("c")), {"a": 1}) == ["spec.b REQUIRED"]
