"""Finds the command that a container starts with a launcher or a script, as in ``sh -c 'exec /manager --port=$PORT'``.

The script is read and never run, since only ``--exec`` may choose a program of the machine. The rules are those of
https://pubs.opengroup.org/onlinepubs/9799919799/utilities/V3_chap02.html, for a script with one simple command.
"""

import re
import shlex
from collections.abc import Mapping, Sequence
from typing import Final

from crdkit.simulation.programs.sandboxes.variables import MAX_LENGTH

_SHELLS: Final = ("sh", "ash", "bash", "dash")
_INITS: Final = ("catatonit", "dumb-init", "tini", "tini-static")
_INIT_OPTION: Final = re.compile(r"-.*|[0-9:]+|SIG\w+")
"""An option of one of those, or its value. They are all about signals and exit codes."""
_LAUNCHERS: Final = ("", "busybox", "env", "nohup", *_INITS)
"""The programs that only start another one. The empty name stands for the image's entry point."""
_PREAMBLE: Final = re.compile(r"(?:\s|#[^\n]*+|set(?: +(?:-[euxo]++|pipefail|errexit|nounset))++ *+[;\n])*+")
"""The comments and the shell options before a command, which do not affect it."""
_ASSIGNMENT: Final = re.compile(r"\w++=")
_VARIABLE: Final = r"\$(?P<name>[A-Za-z_]\w*+|[0-9@])|\$\{(?P<braced>\w++|@)(?::-(?P<default>[\w./:=,-]*+))?\}"
_UNQUOTED_PART: Final = re.compile(
    rf"""(?P<continuation>\\\n)|(?P<literal>'[^']*+'|\\.|[\w \t./:=,@%+^!\[\]-]++)"""
    rf"""|"(?P<quoted>(?:[^"\\]|\\[\s\S])*+)"|{_VARIABLE}"""
)
_QUOTED_PART: Final = re.compile(rf"""\\(?P<escaped>[$`"\\\n])|(?P<literal>[^$`\\]++|\\|\$\Z)|{_VARIABLE}""")
_SET_AT_START: Final = ("EUID", "HOME", "PATH", "PPID", "PWD", "RANDOM", "UID")
"""The variables that a shell has although its container does not declare them."""
_NOT_PROGRAMS: Final = re.compile(r"[.:!]|cd|command|eval|exit|export|set|source|time|trap|unset|-.*")
"""The built-in commands and keywords of a shell, and the options of ``exec``."""
_UNCLEAR: Final = (
    "the container's command is more than one program with plain arguments and variables, so the arguments are "
    """not known. To replace all of it, write --exec 'IMAGE#CONTAINER=sh -c "exec PROGRAM ARGUMENTS"'. """
    "To skip an init container, write --exec 'IMAGE#CONTAINER=true'"
)


def replaced_command(program: Sequence[str], command: Sequence[str], variables: Mapping[str, str]) -> list[str]:
    """Return the words whose first a ``program`` replaces: a container's ``command``, or the one that it starts.

    Raises `ValueError` if the command does anything else, which the program would silently go without.
    """
    name = _base_name(program[0])
    if name == "true" or (name in _LAUNCHERS and len(program) == 1):  # This skips the container, or runs its launcher.
        return list(command)
    words = _without_launchers(command)
    if any(_is_shell(word) or word.endswith(".sh") for word in program):  # It may be meant to run the script.
        lacks_input = len(program) == 1 and _is_shell(name) and not _is_shell(words[0])  # It would do nothing.
        return words if command[0] and not lacks_input else list(command)
    if found := _script_and_parameters(words):
        words = _without_launchers(_command_in(found[0], found[1:], variables))
    elif not command[0]:  # A word such as env may be a subcommand of the image's program.
        return list(command)
    if (words[1:] and _base_name(words[0]) in _LAUNCHERS) or _script_and_parameters(words):
        raise ValueError(_UNCLEAR)
    return words


def _without_launchers(command: Sequence[str]) -> list[str]:
    """Return a command without words such as ``tini -g --`` at its start. An ``env`` that changes anything stays."""
    start, launcher = 0, _base_name(command[0])
    for index in range(1, len(command)):
        word = command[index]
        if word == "--" or (launcher in _INITS and _INIT_OPTION.fullmatch(word)):
            continue
        if launcher not in _LAUNCHERS or word.startswith("-") or _ASSIGNMENT.match(word):
            break
        start, launcher = index, _base_name(word)
    return list(command[start:])


def _command_in(script: str, parameters: Sequence[str], variables: Mapping[str, str]) -> list[str]:
    """Return the words of a script's only command. Raises `ValueError` if it has anything else."""
    text = script.removeprefix(_preamble_of(script)).rstrip().removesuffix(";")
    text = text.removesuffix(" 2>&1")  # A container's log has both streams anyway.
    words = shlex.split(_Expansion(variables, parameters).unquoted(text))
    if words[:1] == ["exec"]:
        del words[0]
    if not words or _NOT_PROGRAMS.fullmatch(words[0]) or _ASSIGNMENT.match(text):
        raise ValueError(_UNCLEAR)
    return words


def _script_and_parameters(words: Sequence[str]) -> Sequence[str]:
    """Return what follows the options in ``sh -c SCRIPT`` or ``bash -euo pipefail -c SCRIPT``, or else nothing."""
    if not _is_shell(words[0]):  # A later shell is an argument of the program.
        return []
    has_script = False
    for index in range(1, len(words)):
        if words[index].startswith("-"):
            has_script |= bool(re.fullmatch("-[a-z]*c[a-z]*", words[index]))
        elif not re.fullmatch("-[a-z]*o", words[index - 1]):
            return words[index:] if has_script else []  # Without -c, this is the file of a script.
    return []


def _is_shell(word: str) -> bool:
    return _base_name(word) in _SHELLS


def _base_name(word: str) -> str:
    return word.rpartition("/")[2]


def _preamble_of(script: str) -> str:
    match = _PREAMBLE.match(script)
    return match[0] if match else ""


class _Expansion:
    """Replaces the variables in a command with quoted values, so that `shlex` splits it as a shell would.

    ``parameters`` are the values of ``$0``, ``$1`` and so on. The methods raise `ValueError` for any other syntax.
    """

    def __init__(self, variables: Mapping[str, str], parameters: Sequence[str]) -> None:
        self._arguments = parameters[1:]
        self._values = {**variables, "@": " ".join(self._arguments)}
        self._values.update((str(number), value) for number, value in enumerate(parameters))
        self._length = 0

    def unquoted(self, text: str) -> str:
        """Return a text that is outside of quotes, without its variables."""
        result = ""
        for part in _parts(_UNQUOTED_PART, text):
            if part["literal"]:
                result += part["literal"]
            elif part["quoted"] is not None:
                result += self._quoted(part["quoted"])
            elif not part["continuation"]:  # The shell splits the value into words.
                result += re.sub(r"[^ \t\n]+", lambda word: shlex.quote(word[0]), self._value(part))
        return result

    def _quoted(self, text: str) -> str:
        if text in ("$@", "${@}"):
            return shlex.join(map(self._counted, self._arguments))
        result = ""
        for part in _parts(_QUOTED_PART, text):
            if part["literal"]:
                result += part["literal"]
            elif part["escaped"]:
                result += part["escaped"].strip("\n")
            elif "@" in (part["name"], part["braced"]):
                raise ValueError(_UNCLEAR)
            else:
                result += self._value(part)
        return shlex.quote(result)

    def _value(self, variable: re.Match[str]) -> str:
        name = variable["name"] or variable["braced"]
        if name in _SET_AT_START and name not in self._values:
            raise ValueError(_UNCLEAR)
        return self._counted(self._values.get(name) or variable["default"] or "")

    def _counted(self, value: str) -> str:
        """Return a value after adding it to the total, since a short script can repeat a long value."""
        self._length += len(value) + 1
        if self._length > MAX_LENGTH:
            raise ValueError(f"the variables in a shell script are longer than {MAX_LENGTH} characters")
        return value


def _parts(pattern: re.Pattern[str], text: str) -> list[re.Match[str]]:
    """Return the matches of which a text consists. Raises `ValueError` if it has anything else."""
    parts = []
    position = 0
    while position < len(text):
        part = pattern.match(text, position)
        if not part:
            raise ValueError(_UNCLEAR)
        parts.append(part)
        position = part.end()
    return parts
