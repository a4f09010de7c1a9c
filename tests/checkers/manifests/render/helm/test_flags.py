"""Finding the files in the flags for Helm."""

import pytest

from crdkit.checkers.manifests.render.helm.flags import Flags, separate


@pytest.mark.parametrize("arguments", ["--values=a,b", "--values a -f b", "-fa -f=b"])
def test_each_spelling_of_values(arguments: str) -> None:
    assert separate(arguments.split()) == Flags(["a", "b"], {}, [])


def test_other_flags_keep_their_order() -> None:
    arguments = ["--set", "a=b", "--set-file=c=d,e=f", "--debug", "--set-file", "g=h"]
    assert separate(arguments) == Flags([], {"c": "d", "e": "f", "g": "h"}, ["--set", "a=b", "--debug"])
