"""The models. With REVISION=2 they are those of a later release of the application."""

import os
import uuid

from django.db import models

LATER = os.environ["REVISION"] == "2"


class Tag(models.Model):
    name = models.SlugField(unique=True)


class Customer(models.Model):
    name = models.CharField(max_length=200 if LATER else 100, db_index=True)
    city = models.CharField(max_length=40, null=not LATER, default="")
    prefs = models.JSONField(default=dict)
    token = models.UUIDField(default=uuid.uuid4)
    joined = models.DateTimeField(auto_now_add=True)
    tags = models.ManyToManyField(Tag)
    if LATER:
        active = models.BooleanField(default=True)
        visits = models.PositiveIntegerField(default=0)
        referrer = models.ForeignKey("self", null=True, on_delete=models.SET_NULL)
    else:
        fax = models.CharField(max_length=20, null=True)


class Purchase(models.Model):
    customer = models.ForeignKey(Customer, on_delete=models.CASCADE)
    total = models.DecimalField(max_digits=9, decimal_places=2)
    day = models.DateField()
    count = models.BigIntegerField(default=1) if LATER else models.PositiveSmallIntegerField(default=1)
    note = models.TextField(blank=True, db_column="remark" if LATER else None)

    class Meta:
        if LATER:
            indexes = [models.Index(fields=["day", "-total"], name="by_day")]
            constraints = [models.CheckConstraint(condition=models.Q(total__gte=0), name="no_refunds")]
            unique_together = [("customer", "day")]
