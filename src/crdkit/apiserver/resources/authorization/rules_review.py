"""SelfSubjectRulesReview (authorization.k8s.io/v1), as used by ``kubectl auth can-i --list``."""

from typing import override

from crdkit.apimachinery.meta.status import bad_request
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.resources.builtin.strategy import ReviewStrategy


class SelfSubjectRulesReviewStrategy(ReviewStrategy):
    """Lists the requesting user's permissions in a namespace."""

    @override
    async def review(self, obj: JsonObject, user: User, access: AccessControl) -> JsonObject:
        namespace = obj["spec"].get("namespace")
        if not namespace:
            raise bad_request("no namespace on request")
        permissions = access.authorizer.permissions(user, namespace)
        status = {
            "resourceRules": [
                {
                    "verbs": list(rule.verbs),
                    "apiGroups": list(rule.groups),
                    "resources": list(rule.resources),
                    "resourceNames": list(rule.names),
                }
                for rule in permissions.rules
                if rule.resources
            ],
            "nonResourceRules": [
                {"verbs": list(rule.verbs), "nonResourceURLs": list(rule.urls)}
                for rule in permissions.rules
                if rule.urls
            ],
            "incomplete": permissions.incomplete,
            "evaluationError": permissions.evaluation_error,
        }
        return {"status": status}
