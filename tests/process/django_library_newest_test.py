#!/usr/bin/python3
# ctest: long
"""django_library_test.py also passes with the newest Django and PostgreSQL."""

import django_library_test
from support.harness import main


class Project(django_library_test.Project):
    is_newest = True


if __name__ == "__main__":
    main()
