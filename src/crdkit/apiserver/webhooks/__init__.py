"""The HTTP client and response decoding shared by admission and conversion webhooks."""
