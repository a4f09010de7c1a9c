"""Reads output as a terminal, a CI runner or a Markdown renderer would."""

import re
import unicodedata

from markdown_it import MarkdownIt

_PARSER = MarkdownIt("commonmark", {"html": True}).enable(["table", "strikethrough"])


def commands(output: str) -> list[str]:
    """Return the lines that have a command for a terminal or a CI runner, or an invisible character."""
    return [
        line
        for line in output.split("\n")
        if line.lstrip().startswith("::")
        or re.search(r"##(vso)?\[", line, re.IGNORECASE)
        or any(unicodedata.category(char) in ("Cc", "Cf", "Cs", "Zl", "Zp") for char in set(line) - {"\t"})
    ]


def markup(document: str) -> list[tuple[str, str]]:
    """Return the type and the content of each token of a Markdown document, without the content of code."""
    return [(kind, "" if kind in ("code_inline", "fence") else content) for kind, content in tokens(document)]


def tokens(document: str) -> list[tuple[str, str]]:
    """Return the type and the content of each token of a Markdown document."""
    return [(token.type, token.content) for block in _PARSER.parse(document) for token in block.children or [block]]
