"""Tools that check CRDs and custom resources without a server. `dry_run` gives them its write pipeline."""
