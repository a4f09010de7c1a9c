import pytest

from crdkit.apimachinery.meta.version import V1_33
from crdkit.cel.environment import environment
from tests.support.cel.evaluation import compiled, cost, evaluated, failure


@pytest.mark.parametrize(
    ("expression", "value"),
    [
        ("url('https://[::1]:80/a?b=c').getHost()", "[::1]:80"),
        ("url('https://[::1]:80/a?b=c').getHostname()", "::1"),
        ("url('https://[::1]:80/a?b=c').getPort()", "80"),
        ("url('HTTPS://a').getScheme()", "https"),
        ("url('https://a/b c').getEscapedPath()", "/b%20c"),
        ("url('/a?b=c&b=d').getQuery()", {"b": ["c", "d"]}),
        ("isURL('/a') && !isURL('a')", True),
        ("url('http://a') == url('HTTP://a')", True),
    ],
)
def test_values(expression: str, value: object) -> None:
    assert evaluated(expression) == value


def test_errors() -> None:
    expression = 'URL parse error during conversion from string: parse "a": invalid URI for request'
    assert failure("url('a')")[0] == expression
    assert failure("dyn(url('/a')) == dyn(1)")[0] == "no such overload"


def test_a_second_port_is_rejected_since_1_36() -> None:
    expression = "isURL('http://h:80:90/')"
    assert evaluated(expression) is False
    assert environment(V1_33).compile(expression, {}).program().evaluate({})[0] is True


def test_costs() -> None:
    assert cost(f"url('/{'a' * 99}')") == 10
    assert cost("url('/a') == url('/b')") == 3
    assert compiled(f"url('/a') == url('/{'b' * 99}')").estimate() == (12, 21)
