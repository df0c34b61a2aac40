"""The signals of numbered models."""

from django.dispatch import Signal

# Sent with `instance` and `using`, inside the transaction that stores a document's number.
# The sender is the model whose table has the number.
numbered = Signal()
