#!/usr/bin/python3
# ctest: long
"""django_tables_test.py also passes with the newest Django and PostgreSQL."""

import django_tables_test
from support.harness import main


class Tables(django_tables_test.Tables):
    is_newest = True


if __name__ == "__main__":
    main()
