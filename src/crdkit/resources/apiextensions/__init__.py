"""CustomResourceDefinitions as a resource, and the index of the custom resources that they define."""
