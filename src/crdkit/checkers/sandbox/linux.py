"""Confines a thread with Landlock and seccomp, neither of which needs a privilege or a namespace.

Landlock limits which files can be opened. seccomp rejects the system calls that Landlock does not cover, above all
socket(2). See https://docs.kernel.org/userspace-api/landlock.html and seccomp(2).
"""

import ctypes
import errno
import os
import socket
import stat
import struct
import sys
from collections.abc import Iterable
from enum import IntFlag
from pathlib import Path
from typing import Final, NamedTuple

assert sys.platform == "linux"

_LIBC: Final = ctypes.CDLL(None, use_errno=True)
_PR_SET_SECCOMP: Final = 22
_PR_SET_NO_NEW_PRIVS: Final = 38
_CAPABILITY_VERSION: Final = 0x20080522
_CAP_DAC_OVERRIDE: Final = 1 << 1

_SYS_LANDLOCK_CREATE_RULESET: Final = 444
_SYS_LANDLOCK_ADD_RULE: Final = 445
_SYS_LANDLOCK_RESTRICT_SELF: Final = 446
_CREATE_RULESET_VERSION: Final = 1
_RULE_PATH_BENEATH: Final = 1
_SCOPE_SIGNAL: Final = 2
_FIRST_ABI_WITH_SCOPES: Final = 6
_RIGHTS_BY_ABI: Final = {1: 13, 2: 14, 3: 15, 5: 16}
"""The number of file system rights that each version of Landlock knows."""


class _Right(IntFlag):
    EXECUTE = 1 << 0
    WRITE_FILE = 1 << 1
    READ_FILE = 1 << 2
    READ_DIR = 1 << 3
    REMOVE_DIR = 1 << 4
    REMOVE_FILE = 1 << 5
    MAKE_DIR = 1 << 7
    MAKE_REG = 1 << 8
    REFER = 1 << 13
    TRUNCATE = 1 << 14

    READ = READ_FILE | READ_DIR
    WRITE = WRITE_FILE | REMOVE_DIR | REMOVE_FILE | MAKE_DIR | MAKE_REG | REFER | TRUNCATE
    OF_FILES = EXECUTE | WRITE_FILE | READ_FILE | TRUNCATE


class _Architecture(NamedTuple):
    """The ``AUDIT_ARCH`` value of a processor, and the numbers of some of its system calls."""

    identifier: int
    socketpair: int
    rejected: tuple[int, ...]


_ARCHITECTURES: Final = {
    "x86_64": _Architecture(
        0xC000003E,
        socketpair=53,
        rejected=(
            41,  # socket
            *(101, 310, 311),  # ptrace, process_vm_readv, process_vm_writev
            *(248, 249, 250),  # add_key, request_key, keyctl
            *(76, 90, 91, 268),  # truncate, chmod, fchmod, fchmodat
            *(92, 93, 94, 260),  # chown, fchown, lchown, fchownat
            *(132, 235, 261, 280),  # utime, utimes, futimesat, utimensat
            *(188, 189, 190, 197, 198, 199),  # the forms of setxattr and removexattr
        ),
    ),
    "aarch64": _Architecture(
        0xC00000B7,
        socketpair=199,
        rejected=(
            198,  # socket
            *(117, 270, 271),  # ptrace, process_vm_readv, process_vm_writev
            *(217, 218, 219),  # add_key, request_key, keyctl
            *(45, 52, 53),  # truncate, fchmod, fchmodat
            *(54, 55),  # fchownat, fchown
            88,  # utimensat
            *(5, 6, 7, 14, 15, 16),  # the forms of setxattr and removexattr
        ),
    ),
}
_REJECTED_EVERYWHERE: Final = (
    425,  # io_uring_setup, since a ring can open sockets
    438,  # pidfd_getfd
    *(452, 463, 466, 469),  # fchmodat2, setxattrat, removexattrat, file_setattr
)
_X32_CALLS: Final = 0x40000000
_SOCKET_TYPE_MASK: Final = 0xF

# The instructions of classic BPF, the offsets in struct seccomp_data, and the results of a filter.
_LOAD: Final = 0x20
_AND: Final = 0x54
_JUMP_IF_EQUAL: Final = 0x15
_JUMP_IF_AT_LEAST: Final = 0x35
_RETURN: Final = 0x06
_NUMBER_OFFSET: Final = 0
_ARCHITECTURE_OFFSET: Final = 4
_SECOND_ARGUMENT_OFFSET: Final = 24
_MODE_FILTER: Final = 2
_ALLOW: Final = 0x7FFF0000
_REJECT: Final = 0x00050000 | errno.EPERM


def confine_thread(readable: Iterable[Path], executable: Iterable[Path], writable: Iterable[Path]) -> None:
    """Limit the calling thread and its future children to some paths, without a network. Raises `OSError`."""
    architecture = _ARCHITECTURES.get(os.uname().machine)
    if architecture is None or sys.maxsize < 1 << 32:
        raise OSError("the sandbox needs a 64-bit Python on x86-64 or ARM")
    rules = [(path, _Right.READ) for path in readable]
    rules += [(path, _Right.READ | _Right.EXECUTE) for path in executable]
    rules += [(path, _Right.READ | _Right.WRITE) for path in writable]
    rules.append((Path("/proc"), _Right.READ_DIR))  # Python may list the descriptors that a child must close.
    _check("prctl", _LIBC.prctl(*_words(_PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)))
    _drop_capabilities()
    _restrict_files(rules)
    _restrict_system_calls(architecture)


def _drop_capabilities() -> None:
    """Take root's privileges away, apart from the one that it needs to start another user's copy of a program."""
    header = ctypes.create_string_buffer(struct.pack("Ii", _CAPABILITY_VERSION, 0))
    sets = (ctypes.c_uint32 * 6)()
    _check("capget", _LIBC.capget(header, sets))
    kept = sets[0] & _CAP_DAC_OVERRIDE
    _check("capset", _LIBC.capset(header, struct.pack("6I", kept, kept, 0, 0, 0, 0)))


def _restrict_files(rules: Iterable[tuple[Path, _Right]]) -> None:
    abi = _LIBC.syscall(*_words(_SYS_LANDLOCK_CREATE_RULESET, 0, 0, _CREATE_RULESET_VERSION))
    if abi < 1:
        raise OSError("the sandbox needs Landlock, which this kernel or container does not provide")
    handled = (1 << max(count for version, count in _RIGHTS_BY_ABI.items() if version <= abi)) - 1
    scopes = _SCOPE_SIGNAL if abi >= _FIRST_ABI_WITH_SCOPES else 0
    attributes = struct.pack("3Q", handled, 0, scopes)
    ruleset = _landlock(_SYS_LANDLOCK_CREATE_RULESET, attributes, len(attributes), 0)
    try:
        for path, rights in rules:
            _add_rule(ruleset, path, rights & handled)
        _landlock(_SYS_LANDLOCK_RESTRICT_SELF, ruleset, 0)
    finally:
        os.close(ruleset)


def _add_rule(ruleset: int, path: Path, rights: int) -> None:
    try:
        descriptor = os.open(path, os.O_PATH)
    except OSError:  # What cannot be reached needs no rule.
        return
    try:
        if not stat.S_ISDIR(os.fstat(descriptor).st_mode):
            rights &= _Right.OF_FILES
        if rights:
            _landlock(_SYS_LANDLOCK_ADD_RULE, ruleset, _RULE_PATH_BENEATH, struct.pack("=Qi", rights, descriptor), 0)
    finally:
        os.close(descriptor)


def _restrict_system_calls(architecture: _Architecture) -> None:
    reject = _instruction(_RETURN, _REJECT)
    allow = _instruction(_RETURN, _ALLOW)
    # The calls of another instruction set have other numbers.
    program = [_instruction(_LOAD, _ARCHITECTURE_OFFSET)]
    program += [_instruction(_JUMP_IF_EQUAL, architecture.identifier, if_true=1), reject]
    program += [_instruction(_LOAD, _NUMBER_OFFSET)]
    program += [_instruction(_JUMP_IF_AT_LEAST, _X32_CALLS, if_false=1), reject]
    for number in (*architecture.rejected, *_REJECTED_EVERYWHERE):
        program += [_instruction(_JUMP_IF_EQUAL, number, if_false=1), reject]
    # A pair of stream sockets is only a pipe, but a datagram socket can send to any Unix address.
    program += [_instruction(_JUMP_IF_EQUAL, architecture.socketpair, if_true=1), allow]
    program += [_instruction(_LOAD, _SECOND_ARGUMENT_OFFSET), _instruction(_AND, _SOCKET_TYPE_MASK)]
    program += [_instruction(_JUMP_IF_EQUAL, socket.SOCK_STREAM, if_true=1), reject, allow]
    code = ctypes.create_string_buffer(b"".join(program))
    description = struct.pack("HP", len(program), ctypes.addressof(code))
    _check("seccomp", _LIBC.prctl(*_words(_PR_SET_SECCOMP, _MODE_FILTER, description, 0, 0)))


def _instruction(code: int, operand: int, *, if_true: int = 0, if_false: int = 0) -> bytes:
    """Return an instruction of classic BPF. A jump skips ``if_true`` or ``if_false`` instructions."""
    return struct.pack("HBBI", code, if_true, if_false, operand)


def _landlock(*arguments: int | bytes) -> int:
    return _check("Landlock", _LIBC.syscall(*_words(*arguments)))


def _words(*arguments: int | bytes) -> list[ctypes.c_long | bytes]:
    """Return the arguments for a variadic function of the C library, with integers at their full width."""
    return [ctypes.c_long(argument) if isinstance(argument, int) else argument for argument in arguments]


def _check(name: str, result: int) -> int:
    if result < 0:
        raise OSError(f"the sandbox needs {name}, which failed: {os.strerror(ctypes.get_errno())}")
    return result
