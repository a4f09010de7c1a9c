"""Dynamic admission control: mutating and validating webhooks and CEL policies."""
