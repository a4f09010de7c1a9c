"""Classification of the changes between two revisions of a CRD, with examples that prove the breaking ones."""
