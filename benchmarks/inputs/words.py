"""Names and descriptions. They differ from each other, so that no cache or compression gains more than on real ones."""

import textwrap
from random import Random
from typing import Final

_TEXT: Final = """
address backend backup bucket buffer capacity carrier certificate channel client cluster connection container deadline
depot endpoint filter gateway header health host image interval issuer label limit listener metric mode mount network
node option path policy pool port priority probe protocol proxy queue region replica request resource retention route
rule schedule scope secret selector server service shard source storage strategy target template timeout token volume
window zone the a of for is that when must be set if not and to in this by default only each with
"""
_WORDS: Final = _TEXT.split()
_NOUNS: Final = _WORDS[: _WORDS.index("the")]


def noun(random: Random) -> str:
    """Return a word in lower case."""
    return random.choice(_NOUNS)


def field_name(random: Random) -> str:
    """Return a name in camel case."""
    return noun(random) + noun(random).title()


def description(random: Random) -> str:
    """Return a comment of about 150 characters on average, wrapped as in Go source."""
    words = random.choices(_WORDS, k=4 + int(random.expovariate(1 / 18)))
    return textwrap.fill(" ".join(words).capitalize() + ".", 90)
