"""The models of writes.py and rules.py. django_tables_test.py makes them an application."""
# pylint: disable=import-error,no-name-in-module,too-few-public-methods

from django.db import models

from ticketd.django.models import NumberedAfterCommit, NumberedInTransaction, Series


class Customer(models.Model):
    pass


class Order(models.Model):
    customer = models.ForeignKey(Customer, models.CASCADE, null=True, blank=True)
    cents = models.IntegerField(default=1)

    class Meta:
        abstract = True


class Invoice(Order, NumberedAfterCommit):
    series = Series("invoices", format="I-{year}-{number:4}")
    guard = True


class Receipt(Order, NumberedInTransaction):
    series = Series("receipts", format="R-{year}-{number:4}")
    guard = True


class Unguarded(NumberedAfterCommit, Order):
    series = Series("unguarded", format="U-{number:4}")
    guard = False


class CreditNote(NumberedAfterCommit):
    series = Unguarded.series
    guard = True
    reference = models.CharField(max_length=300, unique=True)


class Child(Unguarded):
    pass


class Grandchild(Child):
    own_key = models.AutoField(primary_key=True)


class Proxy(Child):
    class Meta:
        proxy = True


class OfTenant(models.Model):
    guard = True
    tenant = models.ForeignKey(Customer, models.PROTECT)

    class Meta:
        abstract = True
        unique_together = [("tenant", "number")]


class Rent(OfTenant, NumberedAfterCommit):
    series = Series("rents", per="tenant", format="T-{number}")
    number = models.CharField(max_length=100, null=True, editable=False)


class Fee(OfTenant, NumberedInTransaction):
    series = Series("fees", per="tenant", format=lambda key: f"F{key % 2}-{{number}}")
    number = models.CharField(max_length=100, null=True, editable=False)
