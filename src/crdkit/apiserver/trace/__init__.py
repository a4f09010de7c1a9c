"""The trace: the one record of what happens on a server, with its requests, changes and silent decisions."""
