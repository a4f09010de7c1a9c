"""Prepares a server and the environment of a command for the stand-in for ``kind``."""

import asyncio
import base64
import os
import shlex
import sys
from dataclasses import replace
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apiserver.auth.user import KUBEADM_ADMINS
from crdkit.apiserver.http.certificates import issue_client_certificate
from crdkit.apiserver.settings import Settings
from crdkit.checkers.public import connect
from crdkit.system import own_files
from crdkit.testing.envtest.kind import cluster, program

_PLUGIN: Final = "crdkit_fake_kind"


class StandIn:
    """The stand-in for one server. That must start with ``settings``, so that it accepts kind's client certificate.

    Its files go into ``directory``, which must be private and temporary.
    """

    def __init__(self, settings: Settings, directory: Path) -> None:
        self._directory = directory
        self._credentials = issue_client_certificate("kubernetes-admin", KUBEADM_ADMINS)
        bundle = self._directory / "client-ca.crt"
        other_authorities = settings.client_ca_file.read_bytes() if settings.client_ca_file else b""
        own_files.write(bundle, self._credentials.ca + other_authorities, own_files.ANY)
        self.settings = replace(settings, options=settings.options | {"client_ca_file": bundle})

    async def install(self, kubeconfig: Path) -> None:
        """Make the running server look like a cluster from kind, and put the program first on this process's PATH.

        Suites may assume that a cluster exists, so the server's ``kubeconfig`` gets kind's context at once.
        """
        name = os.getenv("KIND_CLUSTER_NAME") or program.DEFAULT_NAME
        await asyncio.to_thread(_create_objects, kubeconfig, name)
        self._write_admin_kubeconfig(kubeconfig)
        program.add_context(self._directory, name, kubeconfig)
        self._install_program()
        self._install_pytest_plugin()

    def _write_admin_kubeconfig(self, kubeconfig: Path) -> None:
        config = json.decode(kubeconfig.read_bytes())
        for section in ("clusters", "users", "contexts"):  # A --data-dir can have those of earlier runs too.
            del config[section][1:]
        config["users"][0]["user"] = {
            "client-certificate-data": base64.b64encode(self._credentials.certificate).decode(),
            "client-key-data": base64.b64encode(self._credentials.key).decode(),
        }
        own_files.write(self._directory / program.ADMIN_KUBECONFIG, json.encode(config), own_files.ANY)

    def _install_program(self) -> None:
        command = shlex.join((sys.executable, "-P", "-m", program.__name__, str(self._directory)))
        own_files.write(self._directory / "kind", os.fsencode(f'#!/bin/sh\nexec {command} "$@"\n'), own_files.ANY)
        (self._directory / "kind").chmod(0o700)
        own_files.write(self._directory / program.CLUSTER_NAME_FILE, b"", own_files.ANY)
        os.environ["PATH"] = os.pathsep.join((str(self._directory), *os.get_exec_path()))

    def _install_pytest_plugin(self) -> None:
        """Put `pytest_plugin` on PYTHONPATH, so that it works in a virtual environment without crdkit.

        pytest finds it by its entry point. With ``PYTEST_PLUGINS``, a suite that replaces PYTHONPATH would fail.
        """
        files = {
            f"{_PLUGIN}.py": Path(__file__).with_name("pytest_plugin.py").read_text(encoding="utf-8"),
            f"{_PLUGIN}-1.dist-info/METADATA": f"Metadata-Version: 2.1\nName: {_PLUGIN}\nVersion: 1\n",
            f"{_PLUGIN}-1.dist-info/entry_points.txt": f"[pytest11]\n{_PLUGIN} = {_PLUGIN}\n",
        }
        for name, content in files.items():
            own_files.write(self._directory / name, content.encode(), own_files.ANY)
        os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, (os.getenv("PYTHONPATH"), str(self._directory))))


def _create_objects(kubeconfig: Path, name: str) -> None:
    with connect(kubeconfig) as client:
        cluster.bind_administrator(client)
        if warning := cluster.replace_node(client, name):
            program.warn(warning)
