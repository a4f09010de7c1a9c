"""Simulates cert-manager: its CRDs, its self-signed and CA issuers, and the injection of CAs."""
