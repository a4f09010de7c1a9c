"""Exceptions are found in the output of several languages, also within JSON."""

import json

import pytest

from crdkit.explore.transcripts.stack_traces import logged_exceptions

PYTHON = """\
Traceback (most recent call last):
  File "/app/main.py", line 7, in create
    size = spec["size"]
  File "/venv/site-packages/kopf/dicts.py", line 3, in __getitem__
    return self._source[name]
KeyError: 'size'"""
NODE = """\
TypeError: Cannot read properties of undefined
    at get (/app/node_modules/a/index.js:1:2)
    at create (/app/main.js:7:1)"""
JAVA = """\
java.lang.IllegalStateException: no size
\tat java.base/java.util.Optional.orElseThrow(Optional.java:1)
\tat com.example.Kites.reconcile(Kites.java:7)"""
CASES = [
    (PYTHON, "KeyError: 'size'", "create (main.py:7)"),
    (NODE, "TypeError: Cannot read properties of undefined", "create (main.js:7:1)"),
    (JAVA, "java.lang.IllegalStateException: no size", "com.example.Kites.reconcile(Kites.java:7)"),
]


def found(output: str) -> dict[int, tuple[str, str]]:
    return {exception.line: (exception.text, exception.origin) for exception in logged_exceptions(output.split("\n"))}


@pytest.mark.parametrize(("stack", "text", "origin"), CASES)
def test_an_exception_belongs_to_the_line_that_logs_it(stack: str, text: str, origin: str) -> None:
    assert found(f"ERROR the handler failed\n{stack}\nINFO next") == {0: (text, origin)}
    assert found(json.dumps({"level": "error", "stack": stack})) == {0: (text, origin)}
    assert found(f"12:00 [error    ] failed\n{stack}") == {0: (text, origin)}
    assert found(f"INFO started\n{stack}") == {1: (text, origin)}


@pytest.mark.parametrize("stack", [PYTHON, NODE, JAVA])
def test_the_level_of_the_line_does_not_matter(stack: str) -> None:
    assert found(f"WARNING using the default\n{stack}") == found(f"ERROR the handler failed\n{stack}") != {}


def test_the_frames_of_a_java_client_are_not_the_origin() -> None:
    heading = "[ReconcilerExecutor-r-25] WARN EventProcessor - Uncaught error during event processing ExecutionScope{}"
    stack = JAVA.replace("java.base/java.util.Optional.orElseThrow", "io.fabric8.kubernetes.client.Resource.require")
    assert found(f"{heading}\n{stack}") == {0: CASES[2][1:]}


def test_the_last_exception_of_a_chain_counts() -> None:
    link = "During handling of the above exception, another exception occurred:"
    output = f"ERROR failed\n{PYTHON}\n\n{link}\n\n{PYTHON.replace('KeyError', 'ValueError')}"
    assert found(output) == {0: ("ValueError: 'size'", "create (main.py:7)")}


def test_other_indented_text_is_no_exception() -> None:
    assert found("ERROR the pool needs\n  at least one node") == {}


@pytest.mark.parametrize(
    ("output", "texts"),
    [
        ("Error: HTTP-Code: 422\nHeaders: {}\n    at create (/app/main.js:7:1)", ["Error: HTTP-Code: 422"]),
        (f"WARNING slow\nException in thread a:\n{PYTHON}", ["KeyError: 'size'"]),
        ("\n".join(f"    | {line}" for line in PYTHON.splitlines()) + "\nINFO next", ["KeyError: 'size'"]),
    ],
)
def test_other_layouts(output: str, texts: list[str]) -> None:
    assert [text for text, _ in found(output).values()] == texts


def test_an_error_of_dotnet_does_not_belong_to_an_earlier_warning() -> None:
    output = "warn: Kites[0]\nfail: Kites[0]\n  System.Exception: no\n    at Kites.Run() in /app/Kites.cs:line 3"
    assert found(output) == {1: ("System.Exception: no", "Kites.Run() in Kites.cs:line 3")}
