"""What a transcript has of an operator's output."""

from collections.abc import Iterator
from unittest.mock import Mock

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.explore.runs.journal import Journal
from crdkit.explore.runs.recorder import Recorder
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.output import describe_line, logged_errors
from crdkit.explore.transcripts.transcript import Line, Phase
from crdkit.testing.monitor import MonitoredServer
from crdkit.testing.server import backend_of

pytestmark = pytest.mark.slow

VALUES = {"level": "CRITICAL", "user": "operator", "settings": "user=canary-one\npassword=canary-two"}
TRACEBACK = 'Traceback (most recent call last):\n  File "operator.py", line 1, in create\n'


@pytest.fixture(scope="module")
def server() -> Iterator[MonitoredServer]:
    with MonitoredServer(DEFAULT) as started:
        yield started


def recorded(server: MonitoredServer, output: str) -> list[Line]:
    """Return the lines that a step has if the operator prints some output, and a Secret has the `VALUES`."""
    monitor = server.monitor()
    backend_of(server).trace.secrets.publish()
    journal = Journal(server, monitor, Ignore())
    server.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}, "stringData": VALUES})
    journal.update()
    journal.add_output(output.encode())
    recorder = Recorder(Mock(journal=journal, cluster=Mock(monitor=monitor), operator=Mock(exits=[])))
    recorder.begin("a step", Phase.SCENARIO, 0)
    recorder.capture()
    return recorder.steps[0].output


def test_an_error_is_recognized_by_a_word_that_a_secret_has(server: MonitoredServer) -> None:
    ((line,),) = logged_errors(recorded(server, "CRITICAL no wind\n")).values()
    assert describe_line(line).startswith("(hidden)")


def test_an_exception_shows_no_line_of_a_secret(server: MonitoredServer) -> None:
    lines = recorded(server, f"{TRACEBACK}ValueError: {VALUES['settings']}\n")
    assert "ValueError: (hidden)" in describe_line(lines[0])
    assert "canary" not in "".join(map(describe_line, lines))


def test_an_exception_keeps_its_text_after_its_frames_have_been_dropped(server: MonitoredServer) -> None:
    lines = recorded(server, f"{TRACEBACK}KeyError: 'wind'\n" + "the level is CRITICAL\n" * 3000)
    assert describe_line(lines[0]).endswith("KeyError: 'wind'")
