"""A directory for the ``PYTHONPATH`` of other programs. It must hold nothing but ``sitecustomize``."""
