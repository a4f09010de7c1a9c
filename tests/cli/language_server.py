"""A minimal client for yaml-language-server."""

import json
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any


class Editor:
    """Opens documents in a language server that has the ``yaml.schemas`` setting ``schemas``."""

    def __init__(self, process: subprocess.Popen[bytes], schemas: dict[str, str]) -> None:
        self._process = process
        self._settings = {"schemas": schemas, "schemaStore": {"enable": False}, "validate": True, "completion": True}
        folder = {"uri": Path.cwd().as_uri(), "name": "test"}
        capabilities = {"workspace": {"configuration": True}}
        self._send(
            "initialize", {"rootUri": folder["uri"], "workspaceFolders": [folder], "capabilities": capabilities}, id=1
        )
        self._receive(lambda message: "result" in message)
        self._send("initialized", {})
        self._receive(lambda message: message.get("method") == "workspace/configuration")

    def problems(self, name: str, text: str) -> list[str]:
        """Open a document and return the messages of its diagnostics."""
        uri = Path(name).absolute().as_uri()
        self._send(
            "textDocument/didOpen", {"textDocument": {"uri": uri, "languageId": "yaml", "version": 1, "text": text}}
        )
        message = self._receive(lambda message: message.get("params", {}).get("uri") == uri)
        return [diagnostic["message"] for diagnostic in message["params"]["diagnostics"]]

    def completions(self, name: str, line: int, character: int) -> set[str]:
        """Return the labels of the completions at a position in an open document."""
        document, position = {"uri": Path(name).absolute().as_uri()}, {"line": line, "character": character}
        self._send("textDocument/completion", {"textDocument": document, "position": position}, id=2)
        return {item["label"] for item in self._receive(lambda message: "result" in message)["result"]["items"]}

    def _send(self, method: str, params: Any, **fields: Any) -> None:
        body = json.dumps({"jsonrpc": "2.0", **({"method": method, "params": params} if method else {}), **fields})
        self._process.stdin.write(f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        self._process.stdin.flush()

    def _receive(self, is_wanted: Any) -> Any:
        while True:
            length = int(self._process.stdout.readline().split()[1])
            message = json.loads(self._process.stdout.read(length + 2))
            if "method" in message and "id" in message:
                sections = (item.get("section") for item in message.get("params", {}).get("items", ()))
                self._send(
                    "", None, id=message["id"], result=[self._settings if it == "yaml" else {} for it in sections]
                )
            if is_wanted(message):
                return message


@contextmanager
def editor(schemas: dict[str, str]) -> Iterator[Editor]:
    """Run yaml-language-server in the working directory."""
    with subprocess.Popen(
        ["yaml-language-server", "--stdio"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as process:
        try:
            yield Editor(process, schemas)
        finally:
            process.kill()
