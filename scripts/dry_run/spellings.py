"""Generates the ways in which people and their editors write the same ConfigMap, including the mistaken ones.

Nothing here knows how a spelling is read. Many have another value than the intended one, or are malformed, and kubectl
decides which. Each choice is one on which YAML parsers, or the programs around them, are known to disagree.
"""

import codecs
import json
from collections.abc import Callable, Iterator, Mapping
from random import Random
from typing import Any, Final

_WORDS: Final = (
    *("web", "two words", "nginx:1.27", "a=b", "--verbose", "/var/log", "1.2.3", "100Mi", "it's", 'say "hi"', "a\\b"),
    *("café", "日本語", "5 €", "😀", "one\ntwo", "one\n\n  two\n", "a\tb", "", " padded ", "a\u00a0b"),
)
_PUNCTUATED: Final = (
    *("http://db/x?ssl=true", "why?", "a ? b", "?x", "host:", "C:\\temp", "a: b", "a:b", "::1", "[::1]:80", "a,b"),
    *("a #b", "a#b", "*.example.com", "*/5 * * * *", "&x", "!prod", "!a,b", "![a]", "@daily", "`id`", "%d", "-", "- a"),
    *("${HOME}", "$(HOME)", "{{ .a }}", "{a}", "[a]", "^a\\/b$", "a\\'b", "|", ">", "---", "...", "<<", "=", "a\x1bb"),
)
_TYPED: Final = (
    *("yes", "No", "y", "on", "true", "null", "~", "1", "-1", "+1", "010", "09", "0o17", "0x1F", "0b11", "1_000"),
    *("1.0", "1.10", ".5", "._5", "1e3", "1E400", "1:30", "2024-01-01", "2024-01-01T10:00:00Z", ".inf", "3.14159265"),
    *("9223372036854775808", "12345678901234567890123"),
)
_KEYS: Final = ("a", "b", "app.conf", "LOG_LEVEL", "x-y", "key_1", "long.name.of.a.key")
_COMMENTS: Final = ("# note", "#", "# café", "# what? [a: b]", "# it's \\/", "# --- old ---")
_STARTS: Final = (
    *("---\n", "--- \n", "--- # start\n", "---# start\n", "---\n---\n", "\n\n", "# head\n---\n", "--- !!map\n"),
    *("%YAML 1.1\n---\n", "%YAML 1.2\n---\n", "----\n", "---\u00a0\n", "---\t\n", "\t\n", "---\n\ufeff", "null\n---\n"),
)
_ENDS: Final = (
    *("---\n", "---", "...\n", "...\n---\n", "...\nignored: [\n", "---\n# end\n", "---# end\n", "--- end\n", "\n\n"),
    *("\t\n", "  ", "\ufeff---\n", "\ufeff# next\n", "---\x0c\n", "\x1a", "-----\n", "---\nnull\n"),
)
_ENCODINGS: Final[tuple[Callable[[str], bytes], ...]] = (
    lambda text: text.encode("utf-8-sig"),
    lambda text: codecs.BOM_UTF16_LE + text.encode("utf-16-le"),
    lambda text: codecs.BOM_UTF16_BE + text.encode("utf-16-be"),
    lambda text: text.encode("cp1252", "replace"),
    lambda text: text.encode("shift_jis", "replace"),
    lambda text: codecs.BOM_UTF8 + text.encode("cp1252", "replace"),
    lambda text: text.encode("utf-16-le"),
)


def spellings(seed: int, count: int) -> Iterator[bytes]:
    """Yield the content of ``count`` files, each meant to be one ConfigMap named ``spelling-NUMBER``.

    A file depends only on the seed and its number, which starts at 0.
    """
    for number in range(count):
        random = Random(f"{seed}/{number}")
        yield spell(_config_map(f"spelling-{number}", random), random)


def _config_map(name: str, random: Random) -> dict[str, Any]:
    def text() -> str:
        return random.choice(random.choices((_WORDS, _PUNCTUATED, _TYPED), (4, 4, 2))[0])

    metadata: dict[str, Any] = {"name": name}
    if random.random() < 0.3:
        metadata["finalizers"] = [random.choice(("example.com/a", text())) for _ in range(random.randint(1, 2))]
    keys = [random.choice(_TYPED if random.random() < 0.1 else _KEYS) for _ in range(random.randint(1, 3))]
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {key: text() for key in keys}}


def spell(manifest: Mapping[str, Any], random: Random) -> bytes:
    """Return one spelling of a manifest. Its type and its name are always written plainly, so that it can be found."""
    writer = _Writer(random, {manifest["apiVersion"], manifest["kind"], manifest["metadata"]["name"]})
    text = writer.file(manifest)
    if random.random() < 0.15:
        text = random.choice(_STARTS) + text
    if random.random() < 0.15:
        text += random.choice(_ENDS)
    if random.random() < 0.2:
        text = text.removesuffix("\n")
    if random.random() < 0.15:
        text = text.replace("\n", random.choice(("\r\n", "\r\n", "\r\n", "\r", "\r\r\n")))
    return random.choice(_ENCODINGS)(text) if random.random() < 0.15 else text.encode()


class _Writer:
    """Writes values in randomly chosen styles. The strings in ``fixed`` keep their value."""

    def __init__(self, random: Random, fixed: set[str]) -> None:
        self._random = random
        self._fixed = fixed
        self._step = " " * random.choice((1, 2, 2, 2, 4))
        self._has_anchor = False

    def _chance(self, probability: float) -> bool:
        return self._random.random() < probability

    def file(self, manifest: Mapping[str, Any]) -> str:
        if self._chance(0.12):
            return self._json(manifest) + "\n"
        return self._flow(manifest, "") + "\n" if self._chance(0.05) else self._block(manifest, "")

    def _json(self, manifest: Mapping[str, Any]) -> str:
        text = json.dumps(manifest, indent=self._random.choice((None, 2, "\t")), ensure_ascii=self._chance(0.5))
        if self._chance(0.3):
            text = text.replace("/", "\\/")
        if self._chance(0.2):
            text = text[:-1].rstrip() + self._random.choice((",\n}", "\n# note\n}", "\n// note\n}", "", "}}", "},"))
        return text

    def _block(self, value: Any, indent: str) -> str:
        if isinstance(value, list):
            return "".join(self._entry(f"{indent}-", item, indent) for item in value)
        lines = [self._entry(f"{indent}{self._key(key, indent)}:", item, indent) for key, item in value.items()]
        if indent and "name" not in value and self._chance(0.1):
            merged = self._random.choice(
                ("{a: merged}", "[{a: one}, {a: two}]", "*x", "&m [{b: c}]\n" + indent + "<<: *m")
            )
            lines.insert(self._random.randint(0, len(lines)), f"{indent}<<: {merged}\n")
        return "".join(lines)

    def _entry(self, head: str, value: Any, indent: str) -> str:
        inner = indent + self._step
        if self._chance(0.04):
            head = (
                f"{self._random.choice((indent, '', inner, indent + chr(9)))}{self._random.choice(_COMMENTS)}\n{head}"
            )
        space = self._random.choice(("\t", "  ", f"\n{inner}")) if self._chance(0.04) else " "
        end = self._random.choice((" ", "\t", *(f" {text}" for text in _COMMENTS))) if self._chance(0.06) else ""
        if value and isinstance(value, dict | list) and self._chance(0.65):
            is_flush = isinstance(value, list) and head.endswith(":") and self._chance(0.5)
            return f"{head}{end}\n{self._block(value, indent if is_flush else inner)}"
        if isinstance(value, str) and value not in self._fixed and self._chance(0.25):
            header = self._random.choice(("|", "|", "|-", "|+", ">", ">-", f"|{len(self._step)}"))
            return f"{head}{space}{header}{end}\n" + "".join(f"{inner}{line}\n" for line in value.split("\n"))
        return f"{head}{space}{self._flow(value, inner)}{end}\n"

    def _flow(self, value: Any, indent: str) -> str:
        if not isinstance(value, dict | list):
            return self._scalar(value, indent) if isinstance(value, str) else json.dumps(value)
        comma = self._random.choice((", ", ", ", ",", " , ", f",\n{indent}", ",\n"))
        end = self._random.choice(("", "", "", " ", ","))
        if isinstance(value, list):
            return f"[{comma.join(self._flow(item, indent) for item in value)}{end}]"
        colon = self._random.choice((":", " : ")) if "name" not in value and self._chance(0.1) else ": "
        pairs = (f"{self._key(key, indent)}{colon}{self._flow(item, indent)}".rstrip() for key, item in value.items())
        return f"{{{comma.join(pairs)}{end}}}"

    def _key(self, key: str, indent: str) -> str:
        return self._quoted(key, indent) if self._chance(0.1) else key

    def _scalar(self, text: str, indent: str) -> str:
        if text in self._fixed:
            return text
        if self._has_anchor and self._chance(0.3):
            return "*x"
        written = self._quoted(text, indent) if self._chance(0.5) else text.replace("\n", f"\n{indent}")
        if self._chance(0.05):
            written = f"{self._random.choice(('!!str', '!!str', '!', '!vault', '!!int', '!!binary'))} {written}"
        if self._chance(0.05):
            self._has_anchor = True
            written = f"&x {written}"
        return written

    def _quoted(self, text: str, indent: str) -> str:
        if self._chance(0.35):
            return "'" + text.replace("'", "''").replace("\n", f"\n\n{indent}") + "'"
        if self._chance(0.15):
            return f'"{text}"'
        quoted = json.dumps(text, ensure_ascii=self._chance(0.3))
        for plain, escaped in (("/", "\\/"), ("'", "\\'"), (" ", f"\\\n{indent}\\ "), ("=", "\\x3d")):
            if self._chance(0.25):
                quoted = quoted.replace(plain, escaped)
        return quoted
