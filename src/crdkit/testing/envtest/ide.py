"""The variables for tests that an IDE starts, which crdkit cannot wrap."""

import os
import re
from pathlib import Path

from crdkit.isolation import homes, tools
from crdkit.isolation.cover import DEAD_END_KUBECONFIG, home_variables
from crdkit.isolation.plan import ALLOW_VARIABLE, go_cache_variables, is_overriding, plan
from crdkit.isolation.survey import survey
from crdkit.system import own_files
from crdkit.testing.envtest.assets import environment


def write_variables(assets: Path) -> None:
    """Write the file ``env`` beside the stand-ins, for a shell or an IDE. Raises `OSError`.

    Its variables make a suite start the stand-ins, and hide the user's own clusters as far as variables can.
    """
    kubeconfig = assets / "kube/config"
    own_files.write(kubeconfig, DEAD_END_KUBECONFIG, own_files.ANY)
    machine = survey()
    machine = machine._replace(environment={**machine.environment, ALLOW_VARIABLE: ""})  # The file outlasts this shell.
    variables = environment(assets) | dict.fromkeys(filter(is_overriding, os.environ), "")
    variables |= {"KUBECONFIG": str(kubeconfig), **go_cache_variables({}, assets.name)}
    if plan(machine, can_mount=False, has_server=False).needs_home:
        home = homes.SeparateHome(homes.parent_directory(machine) / "ide", machine.home)
        home.provide(DEAD_END_KUBECONFIG)
        # An IDE may lack the variables of this shell, and their defaults are then below the other HOME.
        variables |= {row.variable: os.environ[row.variable] for row in tools.ROWS if os.environ.get(row.variable)}
        variables |= home_variables(machine, home.path)
    lines = [f"{name}={_quoted(value)}\n" for name, value in variables.items()]
    own_files.write(assets / "env", os.fsencode("".join(lines)), own_files.ANY)


def _quoted(value: str) -> str:
    """Quote a value only if a shell needs that, since not every IDE removes quotes."""
    return value if re.fullmatch(r"[\w@%+=:,./-]*", value) else '"' + re.sub(r'(["$`\\])', r"\\\1", value) + '"'
