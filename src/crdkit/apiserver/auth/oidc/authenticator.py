"""Authenticates tokens by an AuthenticationConfiguration."""

from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.oidc import configuration
from crdkit.apiserver.auth.oidc.claims import ClaimMapper
from crdkit.apiserver.auth.oidc.configuration import AnonymousSection, AuthenticationConfiguration
from crdkit.apiserver.auth.oidc.issuer import ALGORITHMS, Issuer, unverified_claims
from crdkit.apiserver.auth.oidc.validation import validate
from crdkit.apiserver.auth.token_reviews import Authenticated, InvalidToken, common_audiences
from crdkit.apiserver.config_files import ReloadedFile
from crdkit.apiserver.webhooks.client import HttpCaller
from crdkit.options.declarations import Options
from crdkit.options.values import InvalidOption, reading_option

type _Issuers = dict[str, tuple[Issuer, ClaimMapper]]


class JwtAuthenticator:
    """Accepts the tokens of the issuers in ``--authentication-config``, or of the one in ``--oidc-issuer-url``.

    They are valid for the server's own ``audiences``. A change of the file takes effect with the next token, unless it
    is invalid or changes ``anonymous``. The constructor raises `InvalidOption`, and needs the event loop.
    """

    def __init__(
        self, options: Options, audiences: Sequence[str], caller: HttpCaller, kube: KubeVersion, cleanup: AsyncExitStack
    ) -> None:
        self._audiences, self._caller, self._kube, self._cleanup = audiences, caller, kube, cleanup
        self._own_issuers = options["service_account_issuer"]
        self._first: AuthenticationConfiguration | None = None
        if path := options["authentication_config"]:
            self._algorithms: Sequence[str] = ALGORITHMS
            with reading_option("authentication_config"):
                self._issuers = ReloadedFile(Path(path), self._load).current
            return
        self._algorithms = options["oidc_signing_algs"] or ["RS256"]
        if unknown := [name for name in self._algorithms if name not in ALGORITHMS]:
            raise InvalidOption("oidc_signing_algs", f"oidc: unsupported signing alg: {fmt.quote(unknown[0])}")
        with reading_option("oidc_ca_file"):
            from_options = configuration.from_options(options)
        with reading_option("oidc_issuer_url"):
            issuers = self._start(from_options)
        self._issuers = lambda: issuers

    @property
    def anonymous(self) -> AnonymousSection | None:
        """The file's rule for requests without credentials, if it has one."""
        return self._first.anonymous if self._first else None

    async def review(self, token: str, audiences: Sequence[str]) -> Authenticated:
        """Return the user that a token's claims are mapped to. Raises `InvalidToken`."""
        valid_for = common_audiences(self._audiences, audiences)
        claims = unverified_claims(token)
        url = claims.get("iss")
        if url == "accounts.google.com":  # Google leaves out the scheme, and kube-apiserver allows that.
            url = f"https://{url}"
        if not isinstance(url, str) or url not in (issuers := self._issuers()):
            raise InvalidToken
        issuer, mapper = issuers[url]
        await issuer.verify(token, claims)
        return Authenticated(mapper.user(claims), valid_for)

    def _load(self, data: bytes) -> _Issuers:
        loaded = configuration.from_file(data, self._kube)
        self._first = self._first or loaded
        if loaded.anonymous != self._first.anonymous:
            raise ValueError("anonymous: Forbidden: changed from initial configuration file")
        return self._start(loaded)

    def _start(self, loaded: AuthenticationConfiguration) -> _Issuers:
        if found := list(validate(loaded, self._own_issuers, self._kube)):
            raise ValueError(f"invalid authentication configuration: {errors.aggregate(found, self._kube)}")
        issuers = {}
        for section in loaded.jwt:
            issuer = Issuer(section.issuer, self._algorithms, self._caller, self._kube)
            self._cleanup.callback(issuer.close)
            issuers[section.issuer.url] = issuer, ClaimMapper(section, self._kube)
        return issuers
