"""What differs from your own settings while lockcheck runs. Add your own changes to for_copies."""

from __future__ import annotations

import os
import sys
from datetime import timedelta
from importlib.util import find_spec
from typing import Any
from urllib.parse import unquote, urlsplit

from . import servers

# Whether production has one cache for all processes. If so, the copies share theirs, whatever the test settings say.
SHARED_CACHE = False
# Production's value. It counts if the settings for tests replace the default database with SQLite.
ATOMIC_REQUESTS = False

# The options of a database that change what its statements do. The others are for addresses, TLS and pools.
KEPT_OPTIONS = {"isolation_level", "options", "init_command", "sql_mode", "charset", "server_side_binding"}
# The actions that have a rate limit in django-allauth. Its older versions crash on ACCOUNT_RATE_LIMITS = False.
ALLAUTH_ACTIONS = (
    "signup", "login", "login_failed", "request_login_code", "reauthenticate", "confirm_email", "manage_email",
    "change_phone", "verify_phone", "change_password", "reset_password", "reset_password_email", "reset_password_from_key",
)


def for_ordinary_tests(settings: Any) -> None:
    """Changes only what would reach your own servers. Django creates its usual test databases."""
    for number, database in enumerate(settings.DATABASES.values()):
        if is_sqlite(database):
            database["NAME"] = ":memory:"
        elif database:
            move_to_lockcheck(database)
            database["TEST"] = {**database.get("TEST", {}), "NAME": f"test_{number}"}
    for cache in settings.CACHES.values():
        if "memcached" in cache["BACKEND"]:
            cache.update(BACKEND="django.core.cache.backends.locmem.LocMemCache", LOCATION="", OPTIONS={})


def for_copies(settings: Any) -> None:
    """Changes the settings of the copies, the worker, migrate, and the tests that call a copy."""
    if is_sqlite(settings.DATABASES.get("default", {})):
        settings.DATABASES["default"].setdefault("ATOMIC_REQUESTS", ATOMIC_REQUESTS)
    for database in settings.DATABASES.values():
        move_to_lockcheck(database)
    if "migrate" in sys.argv:
        settings.DATABASE_ROUTERS = []  # all aliases lead to one database, which needs all tables
    for number, cache in enumerate(settings.CACHES.values(), start=1):
        is_local = cache["BACKEND"].endswith(("LocMemCache", "DummyCache", "FileBasedCache"))
        if "memcached" in cache["BACKEND"] or (is_local and SHARED_CACHE):
            cache.update(shared_cache(number), OPTIONS={})
    settings.MEDIA_ROOT = os.path.join(os.environ["LOCKCHECK_DIR"], "media")

    # lockcheck repeats each request many times, on both copies, minutes after the tests have sent it.
    settings.SECRET_KEY = "the same in both copies, and only for lockcheck's test"
    settings.PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher", *settings.PASSWORD_HASHERS]
    settings.SIMPLE_JWT = {**getattr(settings, "SIMPLE_JWT", {}), "ACCESS_TOKEN_LIFETIME": timedelta(days=1)}
    rest_framework = getattr(settings, "REST_FRAMEWORK", {})
    rest_framework["DEFAULT_THROTTLE_CLASSES"] = []
    rest_framework["DEFAULT_THROTTLE_RATES"] = dict.fromkeys(["anon", "user", *rest_framework.get("DEFAULT_THROTTLE_RATES", {})])
    settings.RATELIMIT_ENABLE = False  # django-ratelimit
    settings.AXES_ENABLED = False  # django-axes
    settings.ACCOUNT_RATE_LIMITS = dict.fromkeys(ALLAUTH_ACTIONS)

    settings.DEBUG = False
    settings.ALLOWED_HOSTS = ["*"]
    settings.SECURE_SSL_REDIRECT = settings.SESSION_COOKIE_SECURE = settings.CSRF_COOKIE_SECURE = False
    settings.MIDDLEWARE = ["lockcheck_django.middleware.TestClientMiddleware", *settings.MIDDLEWARE]

    smtp = urlsplit(os.environ.get("LOCKCHECK_SMTP_URL", ""))
    settings.EMAIL_BACKEND = f"django.core.mail.backends.{'smtp' if smtp.port else 'dummy'}.EmailBackend"
    settings.EMAIL_HOST, settings.EMAIL_PORT = smtp.hostname, smtp.port
    settings.EMAIL_HOST_USER = settings.EMAIL_HOST_PASSWORD = ""
    settings.EMAIL_USE_TLS = settings.EMAIL_USE_SSL = False
    settings.ADMINS = []  # a mail about an error would count as data

    # lockcheck reads the source line of a finding from the stack trace of an error.
    settings.LOGGING_CONFIG = "logging.config.dictConfig"
    settings.LOGGING = {
        "version": 1,
        "disable_existing_loggers": False,
        "handlers": {"console": {"class": "logging.StreamHandler"}},
        "root": {"handlers": ["console"], "level": "WARNING"},
    }


def is_sqlite(database: dict[str, Any]) -> bool:
    return str(database.get("ENGINE")).endswith(("sqlite3", "spatialite"))


def move_to_lockcheck(database: dict[str, Any]) -> None:
    url = servers.SQL
    is_postgres = url.scheme.startswith("postgres")
    engine = database.get("ENGINE", "")
    is_other_engine = is_sqlite(database) or not engine or ("mysql" if is_postgres else "postg") in engine
    if is_other_engine:
        database.update(ENGINE="django.db.backends." + ("postgresql" if is_postgres else "mysql"), OPTIONS={})
    database["OPTIONS"] = {name: value for name, value in database.get("OPTIONS", {}).items() if name in KEPT_OPTIONS}
    if is_postgres:
        database["OPTIONS"]["sslmode"] = "disable"
    database.update(HOST=url.hostname, PORT=url.port, NAME=url.path[1:], USER=url.username, PASSWORD=unquote(url.password or ""))
    database["CONN_MAX_AGE"] = 0  # runserver has a new thread for each connection


def shared_cache(number: int) -> dict[str, str]:
    """Returns the backend and the location of a cache. Each has its own Redis database, which cache.clear() empties."""
    if servers.REDIS and find_spec("django_redis"):
        backend = "django_redis.cache.RedisCache"
    elif servers.REDIS and find_spec("django.core.cache.backends.redis"):
        backend = "django.core.cache.backends.redis.RedisCache"
    else:
        sys.exit("lockcheck_django: the replicas need a shared cache. Set \"backend: redis\" in lockcheck.yaml, and run: pip install django-redis")
    return {"BACKEND": backend, "LOCATION": f"redis://{servers.REDIS.netloc}/{number}"}
