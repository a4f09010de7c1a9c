"""Sphinx configuration. The source directory is the repository's root, so that links work on and off the site."""

import re
from importlib import metadata

from sphinx.application import Sphinx

from crdkit.options.declarations import OPTIONS, EntryPoint, Option, ServerOptions
from crdkit.testing.envtest.apiserver_flags import OPTIONS_BY_FLAG
from crdkit.testing.envtest.flag_table import FLAGS, Effect, Flag

project = "crdkit"
release = metadata.version("crdkit")

extensions = ["myst_parser", "sphinx.ext.autodoc", "sphinx_click", "sphinx_copybutton", "sphinx_external_toc"]
include_patterns = ["docs/**", "benchmarks/README.md", "README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"]
exclude_patterns = [".*", "build", "**/node_modules"]
external_toc_path = "docs/navigation.yaml"
myst_enable_extensions = ["html_image"]
myst_heading_anchors = 4
smartquotes = False  # They would turn --option into a dash.

default_role = "py:obj"
autodoc_member_order = "bysource"
autodoc_default_options = {"members": True}
python_maximum_signature_line_length = 90
toc_object_entries_show_parents = "hide"

html_theme = "furo"
html_title = f"crdkit {release}"
html_static_path = ["_static"]
html_css_files = ["site.css"]
html_copy_source = False
html_show_copyright = False
copybutton_prompt_text = r"\$ |>>> |\.\.\. "
copybutton_prompt_is_regexp = True
copybutton_line_continuation_character = "\\"


def _format_examples(_app: Sphinx, _context: object, lines: list[str]) -> None:
    """Show the examples of a command's help as a code block."""
    commands = [f"   {line.lstrip('| ')}" for line in lines if "crdkit" in line]
    lines[:] = [".. rubric:: Examples", "", ".. code-block:: sh", "", *commands, ""]


def _escape_asterisks(_app: Sphinx, _context: object, lines: list[str]) -> None:
    """Keep the glob patterns in a command's help from being read as emphasis."""
    lines[:] = [line.replace("*", r"\*") for line in lines]


def _format_option_names(_app: Sphinx, _context: object, lines: list[str]) -> None:
    """Show the options that a help text mentions as code, which is not broken across lines."""
    for index, line in enumerate(lines):
        if not line.startswith(".. option::"):
            lines[index] = re.sub(r"`[^`]+`+|(?<![\w-])(--[a-z][a-z0-9-]*)", _as_code, line)


def _as_code(match: re.Match[str]) -> str:
    """Return the markup for a matched option name. Text that is already in backquotes is left as it is."""
    return f"``{match[1]}``" if match[1] else match[0]


def _drop_tuple_placeholder(*arguments: list[str]) -> None:
    """Remove the docstring that Python generates for a field of a named tuple."""
    lines = arguments[-1]
    lines[:] = [line for line in lines if not line.startswith("Alias for field number")]


def _hide_constructors(_app: Sphinx, kind: str, name: str, *details: object) -> tuple[str, None] | None:
    """Omit the internal parameters of the classes whose instances only crdkit creates."""
    _, _, signature, _ = details
    is_public = name in ("crdkit.testing.Server", "crdkit.testing.User")
    return ("()", None) if kind in ("class", "exception") and signature and not is_public else None


def _hide_readme(_app: Sphinx, name: str, source: list[str]) -> None:
    """Keep the README out of navigation and search. It is built only to check its links."""
    if name == "README":
        source[0] = f"---\norphan: true\nnosearch: true\n---\n{source[0]}"


def _list_server_options(_app: Sphinx, name: str, source: list[str]) -> None:
    """Add the declared options of a server to their page."""
    if name != "docs/reference/server-options":
        return
    for heading in dict.fromkeys(option.heading for option in OPTIONS.values()):
        entries = [_describe_option(option) for option in OPTIONS.values() if option.heading == heading]
        source[0] += f"\n## {heading}\n\n" + "\n".join(entries)


def _describe_option(option: Option) -> str:
    """Return the Markdown for a server option: its meaning, its default, and its name at each entry point."""
    commands = (EntryPoint.SERVE, EntryPoint.RUN, EntryPoint.UI, EntryPoint.ENVTEST)
    facts = {"Commands": ", ".join(f"`{command.name}`".lower() for command in commands if command in option.where)}
    if option.name in ServerOptions.__annotations__:
        facts["`Server`"] = f"`{option.name}`"
    if EntryPoint.PYTEST in option.where:
        facts["pytest"] = f"`{option.setting}`"
    if EntryPoint.KUBE_APISERVER in option.where:
        facts["kube-apiserver"] = f"`--{option.upstream_name}`" if option.upstream_name else f"`{option.flag}`"
    if option.syntax.placeholder:
        facts["Value"] = f"`{'|'.join(option.syntax.choices) or option.syntax.placeholder}`"
    if option.default or option.described_default:
        facts["Default"] = option.described_default or f"`{option.default}`"
    items = "".join(f"- {label}: {text}\n" for label, text in facts.items())
    return f"### `{option.flag}`\n\n{option.help}\n\n{items}"


def _list_flags(_app: Sphinx, name: str, source: list[str]) -> None:
    """Add the table of kube-apiserver's flags to the page about envtest."""
    if name == "docs/reference/envtest":
        rows = "".join(map(_describe_flag, FLAGS.values()))
        source[0] += f"\n| Flag | Type | Releases | Effect |\n|---|---|---|---|\n{rows}"


def _describe_flag(flag: Flag) -> str:
    """Return the row for a flag of kube-apiserver."""
    if flag.effect is Effect.APPLIED:
        effect = f"Applied as `{(OPTIONS.get(flag.becomes) or OPTIONS_BY_FLAG[flag.name]).flag}`."
    elif flag.effect is Effect.INERT:
        effect = f"Changes no response: it {flag.reason}."
    else:
        effect = f"Stops the start: {flag.reason}." + (flag.accepted.words and f" Accepted: {flag.accepted.words}.")
    effect = re.sub(r"(?<!`)--[a-z-]+", r"`\g<0>`", effect)
    condition = flag.companion and f" No effect without `--{flag.companion}`."
    releases = f"up to 1.{flag.until}" if flag.until else f"from 1.{flag.since}" if flag.since else "all"
    return f"| `--{flag.name}` | `{flag.type.name}` | {releases} | {effect}{condition} |\n"


def setup(app: Sphinx) -> None:
    """Register the hooks of this file."""
    app.connect("sphinx-click-process-epilog", _format_examples)
    app.connect("sphinx-click-process-description", _escape_asterisks)
    app.connect("sphinx-click-process-description", _format_option_names)
    app.connect("sphinx-click-process-options", _format_option_names)
    app.connect("autodoc-process-docstring", _drop_tuple_placeholder)
    app.connect("autodoc-process-signature", _hide_constructors)
    app.connect("source-read", _hide_readme)
    app.connect("source-read", _list_server_options)
    app.connect("source-read", _list_flags)
