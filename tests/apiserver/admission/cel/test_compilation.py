"""The cache of compiled admission expressions."""

import asyncio
import gc
import weakref

import pytest

from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.apimachinery.meta.version import V1_34, V1_36
from crdkit.apiserver.admission.cel.compilation import Compiler
from crdkit.cel.openapi.decl_types import schema_decl_type


def with_variables(**variables: str) -> Compiler:
    compiler = Compiler(V1_36, has_variables=True)
    for name, source in variables.items():
        compiler.add_variable(name, source)
    return compiler


def test_expression_is_compiled_once():
    assert with_variables(a="1").condition("variables.a > 0") is with_variables(a="1").condition("variables.a > 0")


def test_result_depends_on_the_variables():
    source = "variables.a > 0"
    assert not with_variables(a="1").condition(source).error
    assert "no matching overload" in with_variables(a="'1'").condition(source).error
    assert "undefined field 'a'" in with_variables(b="1").condition(source).error
    assert not with_variables(b="1", a="variables.b").condition(source).error
    assert "no matching overload" in with_variables(b="'1'", a="variables.b").condition(source).error


def test_result_depends_on_the_declarations():
    assert not Compiler(V1_36, has_params=True).condition("params == null").error
    assert "undeclared reference to 'params'" in Compiler(V1_36).condition("params == null").error
    source = "authorizer.path('/').check('get').reason()"
    assert not Compiler(V1_36).add_variable("a", source).error
    assert "undeclared reference to 'authorizer'" in Compiler(V1_36).message(source).error


def test_result_depends_on_the_expected_type():
    assert not Compiler(V1_36).audit_annotation("'a'").error
    assert Compiler(V1_36).condition("'a'").error == "must evaluate to bool but got string"


def test_result_depends_on_whether_the_expression_is_stored():
    source = "[2, 1].sort() == [1, 2]"
    assert not Compiler(V1_34).condition(source).error
    assert "undeclared reference to 'sort'" in Compiler(V1_34, stored=()).condition(source).error


def test_declared_schemas_are_not_confused():
    def error(field_type: str) -> str:
        compiler = Compiler(V1_36)
        schema = {"type": "object", "properties": {"size": {"type": field_type}}}
        compiler.declare({"object": schema_decl_type(schema, "Kiln")})
        return compiler.add_variable("a", "object.size + 1").error

    assert not Compiler(V1_36).add_variable("a", "object.size + 1").error
    assert "no matching overload" in error("string")
    assert not error("integer")


def test_cache_keeps_no_compiled_patterns():
    for source in ("'a'.matches('a')", "'a'.find('a') == ''", "'a'.findAll('a') == []"):
        assert Compiler(V1_36).condition(source) is not Compiler(V1_36).condition(source)


@pytest.mark.slow
def test_cache_counts_the_size_after_macro_expansion():
    def compile_chain(number: int) -> object:
        return Compiler(V1_36).condition(f"object.?a{number}{'.optMap(x, x)' * 8}.hasValue()")

    first = compile_chain(0)
    assert compile_chain(0) is first
    for number in range(1, 5):  # Each takes almost 2 MB.
        compile_chain(number)
    assert compile_chain(0) is not first


@pytest.mark.slow
def test_cached_mutation_does_not_keep_the_variables():
    compiler = Compiler(V1_36, has_variables=True)
    program = compiler.add_variable("uncached", "'a'.matches(object.a)").program
    variable = weakref.ref(program.root)
    assert not compiler.mutation("Object{data: {'a': 'b'}}", "ApplyConfiguration").error
    del compiler, program
    gc.collect()
    assert variable() is None


async def test_event_loop_only_looks_up_a_few_cached_expressions():
    source = "'compiled in a thread' != ''"
    with pytest.raises(BudgetExceeded):
        Compiler(V1_36).condition(source)
    compiled = await asyncio.to_thread(Compiler(V1_36).condition, source)
    compiler = Compiler(V1_36)
    assert compiler.condition(source) is compiled
    with pytest.raises(BudgetExceeded):
        list(map(compiler.condition, [source] * 10_000))
