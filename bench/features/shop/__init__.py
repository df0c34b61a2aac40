"""The Django application of the rows in applications.py."""
