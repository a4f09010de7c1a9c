"""Suggests cheaper ways to write CEL expressions whose estimated cost is unlimited, for ``crdkit cost``.

The estimator assumes the worst for intermediate values of unknown size, such as the result of ``string(n)``.
"""

import re
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.cel.ast import Call, Literal, Node
from crdkit.cel.environment import Expression
from crdkit.cel.types import INT, STRING

_STRING: Final = re.compile(r"""(["'])(?>\\.|(?!\1)[^\\])*+\1?""")
_FILTER: Final = re.compile(r"\.filter\(\s*(\w+)\s*,")
_QUANTIFIER: Final = re.compile(r"\)\s*\.(all|exists|exists_one)\(\s*(\w+)\s*,")


def rewrite(source: str, expression: Expression) -> str:
    """Return the source of a CEL expression rewritten in a form that may have a lower estimated cost.

    ``expression`` is ``source`` compiled. The caller must check that the result compiles and is cheaper.
    """
    return _as_format_call(source, expression) if expression.type == STRING else _merge_filters(source)


def _as_format_call(source: str, expression: Expression) -> str:
    """Rewrite the CEL ``"a" + string(n)`` as ``"a%d".format([n])``, whose estimated cost is bounded."""
    template, arguments = "", []
    for node, operand in _concatenated(source, expression.root):
        match node:
            case Literal(value=str(literal)):
                template += literal.replace("%", "%%")
            case Call(function="string", arguments=[number]) if (
                operand.startswith("string(") and expression.checked.type(number) == INT
            ):
                template += "%d"
                arguments.append(operand.removeprefix("string(")[:-1])
            case _:
                template += "%s"
                arguments.append(operand)
    return f"{fmt.quote(template)}.format([{', '.join(arguments)}])"


def _concatenated(source: str, node: Node) -> list[tuple[Node, str]]:
    """Split the CEL expression ``a + b + c`` into its operands, and return the syntax node and source text of each."""
    if isinstance(node, Call) and node.function == "_+_":
        left, right = node.arguments
        return [*_concatenated(source[: node.offset], left), (right, source[node.offset + 1 :].strip())]
    return [(node, source.strip())]


def _merge_filters(source: str) -> str:
    """Turn ``filter(x, p).all(x, q)`` into ``all(x, !(p) || (q))``, and likewise for exists and exists_one."""
    masked = _STRING.sub(lambda string: "#" * len(string[0]), source)
    for first in _FILTER.finditer(masked):
        second = _QUANTIFIER.match(masked, _closing_parenthesis(masked, first.end()))
        if second and second[2] == first[1]:
            end = _closing_parenthesis(masked, second.end())
            condition, test = source[first.end() : second.start()].strip(), source[second.end() : end].strip()
            merged = f"!({condition}) || ({test})" if second[1] == "all" else f"({condition}) && ({test})"
            return _merge_filters(f"{source[: first.start()]}.{second[1]}({first[1]}, {merged}{source[end:]}")
    return source


def _closing_parenthesis(source: str, start: int) -> int:
    depth = 1
    for index in range(start, len(source)):
        depth += (source[index] == "(") - (source[index] == ")")
        if depth == 0:
            return index
    return len(source)
