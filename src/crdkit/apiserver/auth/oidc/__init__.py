"""Authenticates the JSON Web Tokens of OpenID issuers."""
