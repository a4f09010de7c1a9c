"""The pytest plugin. `crdkit.testing.plugin_entry` loads `fixtures`, which loads the other hooks."""
