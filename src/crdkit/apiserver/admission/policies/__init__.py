"""The MutatingAdmissionPolicy and ValidatingAdmissionPolicy plugins."""
