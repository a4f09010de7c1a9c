"""The headers in which a front proxy names the user of a request, both when this server is the proxy and behind one.

See https://kubernetes.io/docs/tasks/extend-kubernetes/configure-aggregation-layer/#authentication-flow.
"""

from collections.abc import Sequence
from pathlib import Path
from typing import Final
from urllib.parse import quote, unquote

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.auth.user import ANONYMOUS, AUTHENTICATED, UNAUTHENTICATED, User

_USER: Final = "X-Remote-User"
_UID: Final = "X-Remote-Uid"
_GROUP: Final = "X-Remote-Group"
_EXTRA_PREFIX: Final = "X-Remote-Extra-"
_HEADER_NAME_CHARACTERS: Final = "!#$&'*+^`|"
"""The punctuation that a header's name may have, beyond what `quote` keeps anyway (RFC 9110, section 5.6.2)."""


@record(kw_only=True)
class RequestHeaderConfig:
    """The values of kube-apiserver's ``--requestheader-*`` flags, which say how to recognize a front proxy's user."""

    client_ca_file: Path | None = None
    """The CA bundle that verifies the proxy's client certificate. Without one, no header is trusted."""
    allowed_names: tuple[str, ...] = ()
    """The common names that the proxy's certificate may have. If there are none, any name is allowed."""
    username_headers: tuple[str, ...] = ()
    uid_headers: tuple[str, ...] = ()
    group_headers: tuple[str, ...] = ()
    extra_headers_prefix: tuple[str, ...] = ()

    @classmethod
    def standard(cls, client_ca_file: Path, allowed_name: str) -> RequestHeaderConfig:
        """Return the configuration for a proxy with one name that sends the headers of `identity_headers`."""
        return cls(
            client_ca_file=client_ca_file,
            allowed_names=(allowed_name,),
            username_headers=(_USER,),
            uid_headers=(_UID,),
            group_headers=(_GROUP,),
            extra_headers_prefix=(_EXTRA_PREFIX,),
        )

    def is_identity_header(self, name: str) -> bool:
        """Return whether a server behind this one might take a header for the identity of a user."""
        names = (_USER, _UID, _GROUP, *self.username_headers, *self.uid_headers, *self.group_headers)
        prefixes = (_EXTRA_PREFIX, *self.extra_headers_prefix)
        canonical = _canonical(name)
        return canonical in map(_canonical, names) or canonical.startswith(tuple(map(_canonical, prefixes)))

    def user(self, headers: Sequence[tuple[str, str]]) -> User | None:
        """Return the user that headers name, or None. The caller must have verified that the front proxy sent them.

        The names of the ``headers`` must be in lower case.
        """
        names = _values(headers, self.username_headers)
        if not names:
            return None
        extra: dict[str, tuple[str, ...]] = {}
        for prefix in map(str.lower, self.extra_headers_prefix):
            for name, value in headers:
                if name.startswith(prefix):
                    key = unquote(name.removeprefix(prefix))
                    extra[key] = (*extra.get(key, ()), value)
        uid = next(iter(_values(headers, self.uid_headers)), "")
        user = User(names[0], tuple(_values(headers, self.group_headers)), uid, extra)
        is_anonymous = user.name == ANONYMOUS.name or UNAUTHENTICATED in user.groups
        return user if is_anonymous else user.with_group(AUTHENTICATED)


def _values(headers: Sequence[tuple[str, str]], names: Sequence[str]) -> list[str]:
    return [value for wanted in map(str.lower, names) for name, value in headers if name == wanted and value]


def _canonical(name: str) -> str:
    # WSGI and CGI servers read X_Remote_User as X-Remote-User.
    return name.lower().replace("_", "-")


def identity_headers(user: User) -> list[tuple[str, str]]:
    """Return the headers that name a user to an extension API server. They do not depend on any flag."""
    headers = [(_USER, user.name)]
    if user.uid:
        headers.append((_UID, user.uid))
    headers += [(_GROUP, group) for group in user.groups]
    for key, values in user.extra.items():
        name = _EXTRA_PREFIX + quote(key, safe=_HEADER_NAME_CHARACTERS, errors="surrogateescape")
        headers += [(name, value) for value in values]
    return headers
