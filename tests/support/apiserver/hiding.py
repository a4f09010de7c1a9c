"""The ways in which programs quote and encode a password, and what is left of one that has been hidden."""

import base64
import html
import json
import pprint
import shlex
from collections.abc import Callable
from typing import Final
from urllib.parse import quote_plus
from xml.sax.saxutils import escape, quoteattr

import yaml

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.gocompat import json as go_json
from crdkit.apiserver.trace.secrets import PLACEHOLDER, SecretValues

QUOTINGS: Final[dict[str, Callable[[str], str]]] = {
    "none": lambda text: text,
    "Python": repr,
    "Python ascii": ascii,
    "Python bytes": lambda text: repr(text.encode()),
    "Python JSON": json.dumps,
    "pprint": lambda text: pprint.pformat({"value": text}, width=40),
    "Go %q": fmt.quote,
    "Go JSON": lambda text: go_json.escape_html(go_json.encode(text)).decode(),
    "YAML": lambda text: yaml.safe_dump({"value": text}, width=30),
    "YAML single": lambda text: yaml.safe_dump(text, default_style="'", allow_unicode=True),
    "YAML double": lambda text: yaml.safe_dump(text, default_style='"'),
    "XML": escape,
    "XML attribute": quoteattr,
    "HTML": html.escape,
    "shell": shlex.quote,
    "shell backslashes": lambda text: "".join(char if char.isalnum() else f"\\{char}" for char in text),
    "query": quote_plus,
}
ENCODINGS: Final[dict[str, Callable[[bytes], str]]] = {
    "base64": lambda data: base64.b64encode(data).decode(),
    "Basic ab": lambda data: base64.b64encode(b"ab:" + data).decode(),
    "Basic app": lambda data: base64.b64encode(b"app:" + data).decode(),
    "Basic root": lambda data: base64.urlsafe_b64encode(b"root:" + data + b"\n").decode(),
    "Go %v": lambda data: f"[{' '.join(map(str, data))}]",
    "Go %#v": lambda data: f"[]byte{{{', '.join(map(hex, data))}}}",
}


def known(*values: str) -> SecretValues:
    result = SecretValues()
    result.add_secret({"stringData": {f"key{number}": value for number, value in enumerate(values)}})
    return result


def starred(values: SecretValues, text: str) -> str:
    return PLACEHOLDER.sub("•", values.redactor().text(text))


def survivors(copy: str, hidden: str, frame: str) -> list[str]:
    """Return the series of three letters or digits of a copy that are still there, and are not from its frame."""
    triples = {copy[index : index + 3] for index in range(len(copy) - 2)}
    return sorted(triple for triple in triples if triple.isalnum() and triple in hidden and triple not in frame)
