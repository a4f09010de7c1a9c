"""The data that runs produce and verdicts are based on. It can be sent between processes, and saved."""
