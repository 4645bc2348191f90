"""A lending library on Django. Borrowing takes no lock. Without arguments, the program creates its tables."""
import os
import sys

import django
from django.conf import settings
from django.core.management import execute_from_command_line
from django.db import connection, models, transaction
from django.http import HttpResponse
from django.urls import path

settings.configure(
    ROOT_URLCONF=__name__,
    SECRET_KEY="for tests",
    ALLOWED_HOSTS=["*"],
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}},
)
django.setup()


class Row(models.Model):
    class Meta:
        abstract = True
        app_label = "library"


class Book(Row):
    title = models.TextField(unique=True)
    copies = models.IntegerField()
    edits = models.IntegerField(default=0)


class Loan(Row):
    book = models.ForeignKey(Book, models.CASCADE)
    reader = models.TextField()
    returned = models.BooleanField(default=False)


class Visit(Row):
    page = models.TextField()


def add_book(request):
    book, new = Book.objects.get_or_create(title=request.POST["title"], defaults={"copies": request.POST["copies"]})
    return HttpResponse(book.pk, status=201 if new else 409)


def show_book(request, pk):
    return HttpResponse(Book.objects.get(pk=pk).copies)


def rename(request, pk):
    Book.objects.filter(pk=pk).update(title=request.POST["title"], edits=models.F("edits") + 1)
    return HttpResponse()


@transaction.atomic
def borrow(request, pk):
    book = Book.objects.get(pk=pk)
    if book.copies == 0:
        return HttpResponse(status=409)
    Book.objects.filter(pk=pk).update(copies=models.F("copies") - 1)
    return HttpResponse(Loan.objects.create(book=book, reader=request.POST["reader"]).pk, status=201)


@transaction.atomic
def give_back(request, pk):
    loan = Loan.objects.select_for_update().get(pk=pk)
    if loan.returned:
        return HttpResponse(status=409)
    loan.returned = True
    loan.save()
    Book.objects.filter(pk=loan.book_id).update(copies=models.F("copies") + 1)
    return HttpResponse()


def visit(request):
    Visit.objects.create(page="home")
    return HttpResponse()


urlpatterns = [
    path("books", add_book),
    path("books/<int:pk>", show_book),
    path("books/<int:pk>/rename", rename),
    path("books/<int:pk>/borrow", borrow),
    path("loans/<int:pk>/return", give_back),
    path("visits", visit),
]

if len(sys.argv) > 1:
    execute_from_command_line()
else:
    with connection.schema_editor() as editor:
        for model in (Book, Loan, Visit):
            editor.create_model(model)
