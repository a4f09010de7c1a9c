"""Checks CRDs for likely mistakes that the API server accepts."""
