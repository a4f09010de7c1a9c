"""Replay of recorded conversations with mutated requests."""

import json
from collections import Counter
from dataclasses import replace
from random import Random
from typing import Any

import yaml

from scripts.compat.case_files import substitute, value_at
from scripts.fuzz.mutations import MEDIA_TYPES, PATCH_TYPES, Request, mutate, mutate_json
from scripts.fuzz.target import Target
from scripts.support import ROOT

CASES = ROOT / "tests/compat/cases"
MUTANTS_PER_STEP = 4
JSON = {"Content-Type": "application/json"}
PROTOBUF = "application/vnd.kubernetes.protobuf"

Steps = list[dict[str, Any]]


def load_conversations(pattern: str = "*/*.yaml") -> list[Steps]:
    """Return the HTTP steps of each recorded case, without watches.

    Cases that configure a webhook are left out, because a mutated URL could make the server call another host.
    """
    cases = [
        case for path in sorted(CASES.glob(pattern)) for case in yaml.load(path.read_bytes(), yaml.CSafeLoader)["cases"]
    ]
    return [
        [step for step in case["steps"] if "do" in step and "watch" not in step["do"]]
        for case in cases
        if "clientConfig" not in str(case)
    ]


class Fuzzer:
    """Plays conversations against a target and counts the status codes of the mutated requests."""

    def __init__(self, target: Target, seed: int) -> None:
        self.codes: Counter[int] = Counter()
        self._target, self._random = target, Random(seed)
        self._created: list[str] = []

    def play(self, conversations: list[Steps]) -> None:
        """Play one random conversation with mutants of each request, then delete the objects it created."""
        variables = {"ID": f"c{self._random.getrandbits(28):07x}"}
        for template in self._random.choice(conversations):
            step = substitute(template, variables)
            method, target = step["do"].split(" ", 1)
            headers = {"Content-Type": step.get("type", "application/json"), **step.get("headers", {})}
            request = Request(method, target, headers, step["raw"].encode() if "raw" in step else step.get("body", b""))
            # Accepted mutants stay, so later steps also run against mutated schemas and objects.
            for _ in range(MUTANTS_PER_STEP):
                self._send_mutant(mutate(self._random, request))
            response = self._send(request)[1]
            for name, path in step.get("save", {}).items():
                variables[name] = value_at(response, path)
        for path in self._created[-2:]:
            self._mutate_stored(path)
        while self._created:
            self._delete(self._created.pop())

    def _mutate_stored(self, path: str) -> None:
        """Write mutants of a stored object, which reach its status, managedFields and protobuf decoder."""
        stored = self._send(Request("GET", path, {}))[1]
        self._send_mutant(
            Request("PUT", path + self._random.choice(("", "/status")), JSON, mutate_json(self._random, stored))
        )
        patch = {key: value for key, value in stored.items() if key != "metadata"}
        headers = {"Content-Type": f"application/{self._random.choice(PATCH_TYPES)}"}
        self._send_mutant(Request("PATCH", f"{path}?fieldManager=fuzz", headers, mutate_json(self._random, patch)))
        self._send(Request("GET", path, {"Accept": self._random.choice(MEDIA_TYPES)}))
        code, message = self._target.send(Request("GET", path, {"Accept": PROTOBUF}))
        if code == 200:
            damaged = bytearray(message)
            damaged[self._random.randrange(len(damaged))] = self._random.randrange(256)
            self._send_mutant(Request("PUT", path, {"Content-Type": PROTOBUF}, bytes(damaged)))

    def _delete(self, path: str) -> None:
        request = Request(
            "PATCH", path, {"Content-Type": "application/merge-patch+json"}, {"metadata": {"finalizers": None}}
        )
        self._target.send(request)
        self._target.send(replace(request, method="DELETE", headers=JSON, body={"gracePeriodSeconds": 0}))

    def _send_mutant(self, request: Request) -> None:
        self.codes[self._send(request)[0]] += 1

    def _send(self, request: Request) -> tuple[int, dict[str, Any]]:
        code, body = self._target.send(request)
        response = json.loads(body) if body.startswith(b"{") else {}
        if code == 201 and "dryRun" not in request.target:
            path = request.target.partition("?")[0]
            name = value_at(response, "metadata.name") or value_at(request.body, "metadata.name")
            self._created.append(f"{path}/{name}" if request.method == "POST" else path)
        return code, response
