"""Finding the clusters that tests must not connect to."""

from pathlib import Path

import pytest

from crdkit.isolation.guard import configured_clusters


@pytest.mark.parametrize("entry", ["{name: a}", "{cluster: null}", "{cluster: {server: 'https://host:PORT'}}"])
def test_a_malformed_cluster_does_not_hide_later_ones(entry: str, tmp_path: Path) -> None:
    kubeconfig = tmp_path / "config"
    kubeconfig.write_text(f"clusters:\n- {entry}\n- cluster: {{server: 'https://prod.example.com:6443'}}")
    assert ("prod.example.com", "6443") in configured_clusters([kubeconfig])
