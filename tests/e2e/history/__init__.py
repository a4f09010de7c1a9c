"""Concurrent clients record what they see while servers and etcd members fail, and a checker verifies it."""
