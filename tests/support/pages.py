"""Finds the documentation pages and their code blocks."""

from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

from markdown_it import MarkdownIt

from scripts.support import ROOT

PAGES = sorted(
    path.relative_to(ROOT).as_posix()
    for pattern in ("*.md", "docs/**/*.md", "examples/*/*.md", "benchmarks/*.md")
    for path in ROOT.glob(pattern)
)


@dataclass(frozen=True)
class Block:
    """A code block. ``marker`` is the content of the HTML comment directly above it."""

    location: str
    language: str
    filename: str
    marker: str
    source: str

    @property
    def excluded(self) -> bool:
        return self.marker.startswith("not run: ")


def code_blocks(page: Path) -> list[Block]:
    """Return the code blocks of a page in order, without diagrams and other ``text`` blocks."""
    blocks = []
    for previous, token in pairwise([None, *MarkdownIt().parse(page.read_text(encoding="utf-8"))]):
        if token.type in ("fence", "code_block") and token.info != "text":
            language, _, filename = token.info.partition(" ")
            comment = previous.content.strip() if previous and previous.type == "html_block" else ""
            marker = comment.removeprefix("<!--").removesuffix("-->").strip()
            blocks.append(Block(f"{page}:{token.map[0] + 1}", language, filename, marker, token.content))
    return blocks
