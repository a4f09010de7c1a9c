"""The changes to a CRD as a whole: its names, its versions, how they fit each other, and its place in a chart."""
