"""Converts a type-checked CEL syntax tree into nested Python closures that evaluate it. This is called planning."""

from collections.abc import Mapping, Sequence

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.ast import Call, Comprehension, Ident, ListLiteral, Literal, MapLiteral, Node, ObjectLiteral, Select
from crdkit.cel.checker.checker import Checked
from crdkit.cel.costs import LIST_COST, MAP_COST, OBJECT_COST
from crdkit.cel.declarations import Function
from crdkit.cel.errors import CelError, EvaluationError, ProgramError
from crdkit.cel.indexing import describe_value
from crdkit.cel.interpreter.attributes import evaluator, qualify, variable
from crdkit.cel.interpreter.calls import call, dispatcher, on_error, runtime_cost
from crdkit.cel.interpreter.comprehensions import Loop, accumulator_initializer
from crdkit.cel.interpreter.plans import UNSET, Attribute, Constant, Evaluator, Frame, Plan, Qualifier, with_cost
from crdkit.cel.interpreter.special_forms import SPECIAL_FORMS, set_membership
from crdkit.cel.limits import ELEMENT_BYTES, PER_CALL_LIMIT, reserve, run_limited
from crdkit.cel.types import Kind, Type
from crdkit.cel.values import MISSING, NONE, GenericMap, Optional, Value, make_map
from crdkit.cel.well_known_types import MESSAGES


@record
class Program:
    """A CEL expression converted to nested Python closures, ready to be evaluated in any thread.

    During evaluation, the values of CEL variables are kept in a list of length ``slot_count``. ``variables`` maps
    the name of each input, such as ``self``, to its index in that list.
    """

    root: Evaluator
    slot_count: int
    variables: Mapping[str, int]

    def evaluate(self, activation: Mapping[str, Value], limit: int = PER_CALL_LIMIT) -> tuple[Value, int]:
        """Evaluate the CEL expression and return its value and cost. ``activation`` maps variable names to values.

        Raises `EvaluationError` or `Panic` if evaluation fails, and `CostLimitExceeded` if the cost exceeds
        ``limit``. Any ``limit`` below the default also selects the much lower CPU time and memory limits for the
        event loop.
        """
        frame = Frame([UNSET] * self.slot_count, limit)
        for name, slot in self.variables.items():
            frame.slots[slot] = activation.get(name, UNSET)
        try:
            return run_limited(limit, self.root, frame), frame.cost
        except CelError as error:
            error.cost = frame.cost
            raise
        except RecursionError as error:
            failure = EvaluationError("internal error: stack overflow")
            failure.cost = frame.cost
            raise failure from error


def plan(checked: Checked, functions: Mapping[str, Function], kube: KubeVersion) -> Program:
    """Convert a type-checked CEL expression into a form that the interpreter can evaluate.

    Constant parts are computed now. Raises `ProgramError` if one fails, as ``int('x')`` does.
    """
    planner = _Planner(checked, functions, kube)
    try:
        root = planner.evaluator(checked.root)
    except EvaluationError as error:
        raise ProgramError(str(error)) from error
    return Program(root, planner.slot_count, planner.globals)


class _Planner:
    def __init__(self, checked: Checked, functions: Mapping[str, Function], kube: KubeVersion) -> None:
        self._kube = kube
        self._checked = checked
        self._functions = functions
        self._locals: dict[str, Attribute] = {}
        self.globals: dict[str, int] = {}
        self.slot_count = 0

    def evaluator(self, node: Node) -> Evaluator:
        return evaluator(self._plan(node))

    def _plan(self, node: Node) -> Plan:
        match node:
            case Literal():
                return Constant(node.value)
            case Ident():
                return self._locals.get(node.name) or self._global(node)
            case Select():
                return qualify(self._plan(node.operand), Qualifier(node.field, test_only=node.test_only))
            case Call():
                return self._call(node)
            case ListLiteral():
                return self._list(node)
            case MapLiteral():
                return self._map(node)
            case Comprehension():
                return self._comprehension(node)
            case ObjectLiteral():
                return self._object(node)
            case _:
                raise ProgramError("unsupported expr")

    def _global(self, node: Ident) -> Plan:
        if (type_ := self._checked.type(node)).kind is Kind.TYPE:
            named = type_.parameters[0]
            name = node.name.removeprefix(".") if self._kube.has(Feature.CEL_ABSOLUTE_TYPE_NAMES) else node.name
            if named.name != name or named.kind is Kind.OBJECT:  # only the checker knows the provider's types
                raise ProgramError(f"reference to undefined type: {node.name}")
            return Constant(Type(named.kind, named.name))
        name = node.name.removeprefix(".")
        if name not in self.globals:
            self.globals[name] = self.slot_count
            self.slot_count += 1
        return variable(self.globals[name], name)

    def _call(self, node: Call) -> Plan:
        operands = [self._plan(operand) for operand in node.operands()]
        function = self._functions[node.function]
        if special_form := SPECIAL_FORMS.get(function.special_form or function.name):
            return special_form(*operands)
        overloads = self._checked.overloads[node.id]
        if len(overloads) == 1 and overloads[0].id == "in_list" and (membership := set_membership(*operands)):
            return membership
        impl, variadic = dispatcher(function, overloads), function.variadic
        match operands:
            case [Constant(value)] if function.foldable:
                return Constant(impl(value))
            case [_, Constant(str(pattern)), *_] if function.precompile:
                impl, variadic = function.precompile(pattern), True
        after_error = on_error(function.name, len(operands), self._kube, variadic=variadic)
        return call(impl, runtime_cost(function, overloads), list(map(evaluator, operands)), after_error)

    def _list(self, node: ListLiteral) -> Plan:
        plans = [self._plan(element) for element in node.elements]
        elements = [(evaluator(element), index in node.optional) for index, element in enumerate(plans)]

        def evaluate(frame: Frame) -> Value:
            reserve(len(elements) * ELEMENT_BYTES)
            return [
                value
                for element, optional in elements
                if (value := _unwrap(element(frame)) if optional else element(frame)) is not MISSING
            ]

        return self._fold_literal(evaluate, plans, LIST_COST)

    def _map(self, node: MapLiteral) -> Plan:
        keys = [self._plan(entry.key) for entry in node.entries]
        values = [self._plan(entry.value) for entry in node.entries]
        entries = list(zip(node.entries, map(evaluator, keys), map(evaluator, values), strict=True))

        def evaluate(frame: Frame) -> Value:
            reserve(len(entries) * 16 * ELEMENT_BYTES)
            pairs = []
            for entry, evaluate_key, evaluate_value in entries:
                key, value = evaluate_key(frame), evaluate_value(frame)
                pairs.append((key, _unwrap(value, key) if entry.optional else value))
            # An empty optional also removes an earlier entry with the same key.
            return make_map([pair for pair in GenericMap(pairs).entries() if pair[1] is not MISSING])

        return self._fold_literal(evaluate, [*keys, *values], MAP_COST)

    def _object(self, node: ObjectLiteral) -> Plan:
        initializers = [(field.field, self.evaluator(field.value), field.optional) for field in node.fields]
        message, make = MESSAGES.get(node.type_name), self._checked.make

        def evaluate_fields(frame: Frame) -> Value:
            fields: dict[str, Value] = {}
            for name, initializer, optional in initializers:
                if (value := _unwrap(initializer(frame), name) if optional else initializer(frame)) is not MISSING:
                    fields[name] = value
            return fields

        charged_fields = self._with_cost(evaluate_fields, OBJECT_COST)

        def evaluate(frame: Frame) -> Value:
            fields = charged_fields(frame)
            if message is not None:
                return message.make(fields)
            if make is None:
                raise EvaluationError(f"unknown type '{node.type_name}'")
            return make(node.type_name, fields)

        return evaluate

    def _comprehension(self, node: Comprehension) -> Plan:
        init, iter_range = self.evaluator(node.init), self.evaluator(node.range)
        outer_scope = self._locals
        accumulator = self._bind(node.accumulator, accumulator_initializer(init))
        result = self.evaluator(node.result)
        first, second = self._bind(node.variable), self._bind(node.second_variable) if node.second_variable else None
        condition, step = self.evaluator(node.condition), self.evaluator(node.step)
        self._locals = outer_scope
        return Loop(iter_range, condition, step, result, accumulator, first, second).evaluate

    def _bind(self, name: str, initialize: Evaluator | None = None) -> int:
        """Declare a loop variable, and return the index at which its value is stored during evaluation.

        ``initialize`` computes the value if the variable is read before it is set.
        """
        self._locals = self._locals | {name: variable(self.slot_count, name, initialize)}
        self.slot_count += 1
        return self.slot_count - 1

    def _fold_literal(self, evaluate: Evaluator, children: Sequence[Plan], cost: int) -> Plan:
        """Precompute a CEL list or map literal whose elements (``children``) are all constant, such as ``[1, 2]``.

        ``evaluate`` builds the list or map. For a literal such as ``[1, x]``, the result is instead a function that
        calls ``evaluate`` at run time and adds ``cost`` to the CEL cost.
        """
        if not all(isinstance(child, Constant) for child in children):
            return self._with_cost(evaluate, cost)
        try:
            return Constant(evaluate(Frame([], 0)))
        except EvaluationError:
            return evaluate  # the error is raised at run time

    def _with_cost(self, evaluate: Evaluator, cost: int) -> Evaluator:
        return with_cost(evaluate, cost, charges_errors=not self._kube.has(Feature.CEL_ERRORS_SKIP_CALLS))


def _unwrap(value: Value, key: Value = MISSING) -> Value:
    """Return the content of a CEL optional, or `MISSING` if the optional is empty.

    This is used for ``x`` in the literals ``[?x]`` and ``{?key: x}``. Raises `EvaluationError` if ``value`` is not
    an optional; ``key`` is only for that error's message.
    """
    if value.__class__ is not Optional:
        subject = "list element" if key is MISSING else f"entry '{describe_value(key)}'"
        raise EvaluationError(f"cannot initialize optional {subject} from non-optional value {describe_value(value)}")
    return MISSING if value is NONE else value.value
