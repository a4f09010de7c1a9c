from crdkit.apimachinery.gocompat import nesting

# The parser raises the limit on first use, and Hypothesis warns if that happens during a test.
nesting.raise_recursion_limit()
