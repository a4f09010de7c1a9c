"""Turns the claims of a verified token into a user, and applies the rules for both."""

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.expressions import Expression, ExpressionFailed
from crdkit.apiserver.auth.oidc.configuration import ClaimRule, JwtSection, UserRule
from crdkit.apiserver.auth.token_reviews import InvalidToken
from crdkit.apiserver.auth.user import User
from crdkit.cel.openapi.escaping import unescape
from crdkit.cel.values import LISTS, MISSING, MapValue, StringList, Value

_CREDENTIAL_ID: Final = "authentication.kubernetes.io/credential-id"
_JSON_TYPES: Final = {bool: "bool", int: "number", float: "number", str: "string", list: "array", dict: "object"}


class ClaimMapper:
    """Applies the mappings and rules of one issuer, which have been validated."""

    def __init__(self, section: JwtSection, kube: KubeVersion) -> None:
        self._section, self._mappings, self._kube = section, section.claim_mappings, kube
        mappings = self._mappings
        sources = [
            *(source.expression for source in (mappings.username, mappings.groups, mappings.uid)),
            *(extra.value_expression for extra in mappings.extra),
            *(rule.expression for rule in section.claim_validation_rules),
        ]
        self._expressions = {source: Expression(source, "claims", kube) for source in sources if source}
        for rule in section.user_validation_rules:
            self._expressions[rule.expression] = Expression(rule.expression, "user", kube)

    def user(self, claims: JsonObject) -> User:
        """Return the user for the claims of a token. Raises `InvalidToken` if a mapping or a rule fails."""
        self._reject_distributed_groups(claims)
        value = self._cel_value(claims)
        name, groups, uid = self._username(claims, value), self._groups(claims, value), self._uid(claims, value)
        user = User(name, groups, uid, self._extra(claims, value))
        for rule in self._section.claim_validation_rules:
            if rule.claim:
                _require_claim(claims, rule)
        self._apply_rules(self._section.claim_validation_rules, value, "claim validation expression")
        user_value = self._cel_value(user.to_user_info())
        self._apply_rules(self._section.user_validation_rules, user_value, "user info validation rule")
        return user

    def _cel_value(self, value: JsonObject) -> Value:
        return _Claims(value) if self._kube.has(Feature.AUTHENTICATION_CONFIG_V1) else value

    def _reject_distributed_groups(self, claims: JsonObject) -> None:
        """Reject a token whose groups are at a URL that it names, since the server calls only configured addresses."""
        claim, names = self._mappings.groups.claim, claims.get("_claim_names")
        if claim and claim not in claims and isinstance(names, dict) and claim in names:
            raise InvalidToken("oidc: could not expand distributed claims: crdkit does not fetch them")

    def _username(self, claims: JsonObject, value: Value) -> str:
        source = self._mappings.username
        if source.expression:
            if not (name := self._string(source.expression, value, "username")):
                raise InvalidToken("oidc: empty username via CEL expression is not allowed")
            return name
        name = _claim(claims, source.claim, "", f"parse username claims {fmt.quote(source.claim)}")
        is_stated = source.claim == "email" and "email_verified" in claims
        if is_stated and not _claim(claims, "email_verified", False, "parse 'email_verified' claim"):
            raise InvalidToken("oidc: email not verified")
        return f"{source.prefix}{name}"

    def _groups(self, claims: JsonObject, value: Value) -> tuple[str, ...]:
        source = self._mappings.groups
        if source.expression:
            subject = "group claim expression"
            return _strings(self._evaluate(source.expression, value, subject), subject)
        groups = claims.get(source.claim) if source.claim else None
        if groups is None:
            return ()
        if not (isinstance(groups, list) and all(isinstance(group, str) for group in groups)):
            groups = [_claim(claims, source.claim, "", f"parse groups claim {fmt.quote(source.claim)}")]
        return tuple(f"{source.prefix}{group}" for group in groups)

    def _uid(self, claims: JsonObject, value: Value) -> str:
        source = self._mappings.uid
        if source.claim:
            return _claim(claims, source.claim, "", f"parse uid claim {fmt.quote(source.claim)}")
        return self._string(source.expression, value, "uid") if source.expression else ""

    def _extra(self, claims: JsonObject, value: Value) -> dict[str, tuple[str, ...]]:
        token_id = claims.get("jti")
        extra: dict[str, tuple[str, ...]] = {}
        if token_id and isinstance(token_id, str):
            extra[_CREDENTIAL_ID] = (f"JTI={token_id}",)
        for mapping in self._mappings.extra:
            result = self._evaluate(mapping.value_expression, value, "")
            if values := _strings(result, f"extra claim expression: {mapping.value_expression}"):
                extra[mapping.key] = values
        return extra

    def _apply_rules(self, rules: Sequence[ClaimRule | UserRule], value: Value, subject: str) -> None:
        results = [(rule, self._evaluate(rule.expression, value, subject)) for rule in rules if rule.expression]
        for rule, result in results:
            if result is not True:
                raise _failure(subject, f"validation expression '{rule.expression}' failed: {rule.message}")

    def _string(self, source: str, value: Value, part: str) -> str:
        subject = f"{part} claim expression"
        if not isinstance(result := self._evaluate(source, value, subject), str):
            raise _failure(subject, f"{subject} must return a string")
        return result

    def _evaluate(self, source: str, value: Value, subject: str) -> Value:
        try:
            return self._expressions[source].evaluate(value)
        except ExpressionFailed as error:
            raise (_failure(subject, str(error)) if subject else InvalidToken(str(error))) from error


def _failure(subject: str, reason: str) -> InvalidToken:
    return InvalidToken(f"oidc: error evaluating {subject}: {reason}")


def _claim[T: (str, bool)](claims: JsonObject, name: str, zero: T, step: str) -> T:
    """Return a claim of the type of ``zero``, which stands for null. Raises `InvalidToken`, which names ``step``."""
    if name not in claims:
        raise InvalidToken(f"oidc: {step}: claim not present")
    if (value := claims[name]) is None:
        return zero
    if isinstance(value, type(zero)):
        return value
    found, expected = _JSON_TYPES[type(value)], _JSON_TYPES[type(zero)]
    raise InvalidToken(f"oidc: {step}: json: cannot unmarshal {found} into Go value of type {expected}")


def _require_claim(claims: JsonObject, rule: ClaimRule) -> None:
    if rule.claim not in claims:
        raise InvalidToken(f"oidc: required claim {rule.claim} not present in ID token")
    if (value := _claim(claims, rule.claim, "", f"parse claim {rule.claim}")) != rule.required_value:
        detail = f"Got = {value}, want = {rule.required_value}"
        raise InvalidToken(f"oidc: required claim {rule.claim} value does not match. {detail}")


def _strings(result: Value, subject: str) -> tuple[str, ...]:
    """Return the strings in a result that is null, a string or a list of them, without the empty ones."""
    items = [] if result is None else list(result) if isinstance(result, LISTS) else [result]
    strings = [item for item in items if isinstance(item, str)]
    if len(strings) < len(items) or isinstance(result, StringList):  # kube-apiserver rejects the result of split().
        raise _failure(subject, "expression must return a string or a list of strings")
    return tuple(filter(None, strings))


class _Claims(MapValue):
    """A JSON object in which every number is a double, and ``a__dash__b`` selects ``a-b``."""

    def __init__(self, fields: JsonObject) -> None:
        self._fields = fields

    def __len__(self) -> int:
        return len(self._fields)

    def __iter__(self) -> Iterator[Value]:
        return iter(self._fields)

    def find(self, key: Value) -> Value:
        if not isinstance(key, str):
            return MISSING
        name = unescape(key) or key
        return _wrap(self._fields[name]) if name in self._fields else MISSING


def _wrap(value: Json) -> Value:
    if isinstance(value, dict):
        return _Claims(value)
    if isinstance(value, list):
        return [_wrap(item) for item in value]
    return float(value) if type(value) is int else value
