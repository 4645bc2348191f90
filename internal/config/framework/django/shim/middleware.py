"""Gives a request in a copy what the test client would have given it in the process of the tests."""

from __future__ import annotations

import json
from typing import Any

from django.apps import apps
from django.http import HttpResponse
from django.utils.deprecation import MiddlewareMixin


# The mixin keeps this file out of the stack traces of your views.
class TestClientMiddleware(MiddlewareMixin):  # type: ignore[misc]
    def process_request(self, request: Any) -> Any:
        if "HTTP_X_LOCKCHECK_CHECKPOINT" in request.META:
            return HttpResponse(status=204)
        if "HTTP_X_LOCKCHECK_UNREACHED" in request.META:
            return HttpResponse("A test of this route does not work against a replica. See tests.log.", status=424)
        request._dont_enforce_csrf_checks = "HTTP_X_LOCKCHECK_CSRF" not in request.META
        request.META.update(json.loads(request.META.get("HTTP_X_LOCKCHECK_ENVIRON", "{}")))
        for kind in ("user", "token"):  # of force_authenticate in Django REST framework
            model, _, key = request.COOKIES.get(f"lockcheck_{kind}", "").partition(":")
            if model:
                setattr(request, f"_force_auth_{kind}", apps.get_model(model)._base_manager.filter(pk=key).first())
        return None
