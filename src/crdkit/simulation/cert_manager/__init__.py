"""Simulates cert-manager: its CRDs, its self-signed and CA issuers, and the injection of CAs.

`controllers` says how a Certificate becomes a Secret and how CAs are injected. `kinds` has the CRDs and the fields that
are simulated, and `signing` the cryptography. `middleware` lets a test suite install the real cert-manager's CRDs over
the simulation's. Other issuers, CertificateRequests and renewal are not simulated.
"""
