"""The views and their URLs. Add your own authentication and CSRF protection."""

from django.forms import modelform_factory
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.shortcuts import get_object_or_404, redirect
from django.urls import path
from django.views.decorators.http import require_POST

from billing.models import Invoice

InvoiceForm = modelform_factory(Invoice, fields=["customer", "cents"])


def create(request: HttpRequest) -> HttpResponse:
    form = InvoiceForm(request.POST)
    if not form.is_valid():
        return JsonResponse(form.errors, status=400)
    form.instance.issue()
    # The transaction commits after this view has returned, so there is no number to show yet.
    return redirect(show, form.instance.pk)


def cancel(_request: HttpRequest, key: int) -> HttpResponse:
    get_object_or_404(Invoice, pk=key).cancel()
    return redirect(show, key)


def show(_request: HttpRequest, key: int) -> HttpResponse:
    """The number is null while the invoice is pending. Print or send only an issued invoice."""
    invoice = get_object_or_404(Invoice, pk=key)
    return JsonResponse({"state": invoice.state, "number": invoice.number, "date": invoice.date})


urlpatterns = [path("invoices", require_POST(create)),
               path("invoices/<int:key>", show),
               path("invoices/<int:key>/cancel", require_POST(cancel))]
