"""Runs other programs against a server, and makes sure that none of their processes outlives crdkit."""
