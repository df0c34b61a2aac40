"""Code that the tests with real processes share. See ../README.md."""
