# Needs django-admin with django-oauth-toolkit and psycopg2 on PATH.
# Finding (3.0.1): it reads the grant of an authorization code without a lock, and deletes it only after it has stored the
# tokens. The slower request gets 400, but its tokens stay in the database.
name: django-oauth-toolkit
backend: postgres
program: [django-admin, runserver, --noreload, "127.0.0.1:{port1}"]
env: {DJANGO_SETTINGS_MODULE: settings, PYTHONPATH: ., PYTHONDONTWRITEBYTECODE: 1, PGHOST: "{host}", PGPORT: "{port}", PGUSER: "{user}", PGPASSWORD: "{password}", PGDATABASE: "{database}"}
setup: |
  django-admin migrate
  django-admin shell -c '
  from django.contrib.auth.models import User
  from oauth2_provider.models import Application, Grant
  shop = Application.objects.create(client_id="shop", client_type="public", authorization_grant_type="authorization-code", redirect_uris="http://127.0.0.1/")
  Grant.objects.create(user=User.objects.create(username="ada"), application=shop, code="once", expires="2100-01-01T00:00Z", redirect_uri="http://127.0.0.1/",
                       code_challenge="proof", code_challenge_method="plain")'
request: POST /token/ grant_type=authorization_code&client_id=shop&code=once&code_verifier=proof&redirect_uri=http://127.0.0.1/
