"""The scheduler, which binds each pod to a Node that passes the hard filters."""
