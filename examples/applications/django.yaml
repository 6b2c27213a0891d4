# Django with gunicorn and Celery, for a project named shop. Copy this file into your repository as dister.yaml, and store the
# variables before the first deploy. Without PYTHONUNBUFFERED, what Python prints reaches the log late.
#
#   dister env set shop REPO=git@git.example.com:acme/shop.git REDIS_URL=redis://10.0.0.1:6379 PYTHONUNBUFFERED=1
#   dister keypair create shop
#   dister env set shop --secret SECRET_KEY
#   dister env set shop --secret DB_PASSWORD
service: shop
cwd: /srv/shop/$RELEASE

# A release is read-only, so add these lines to settings.py. With a database server, leave out the first.
#
#   DATABASES["default"]["NAME"] = BASE_DIR / "data/db.sqlite3"
#   MEDIA_ROOT = BASE_DIR / "media"
#   STATIC_ROOT = BASE_DIR / "staticfiles"
#
# Also follow Django's deployment checklist: set DEBUG and ALLOWED_HOSTS, and read SECRET_KEY from the environment.
shared: [data, media]

# Each release has its own venv, so a rollback also restores the packages. On Debian, this needs the package python3-venv.
# The fetch gets no sealed variables, but collectstatic loads the settings, so give it a stand-in for each one that they read.
# gunicorn serves no static files: use WhiteNoise, or point nginx at STATIC_ROOT below /srv/shop/current.
fetch: >-
  git clone -q "$REPO" . && git checkout -q "$COMMIT"
  && python3 -m venv .venv
  && .venv/bin/pip install -r requirements.txt
  && SECRET_KEY=unused DB_PASSWORD=unused .venv/bin/python manage.py collectstatic --noinput

# The old release keeps serving during and after the migration, so drop a column only in a later release.
release-command: .venv/bin/python manage.py migrate --noinput

# Django does not keep the default of a new field in the database, so the old code cannot insert rows after such a migration.
# With rolling, that lasts for seconds. Use canary only if your migrations keep the old code working, as null=True does.
strategy: rolling
processes:
  web:
    # Without --bind, gunicorn takes PORT, but listens on all addresses.
    command: .venv/bin/python -m gunicorn shop.wsgi --bind "$HOST:$PORT" --workers 3
    # Add the route: path("up", lambda request: HttpResponse("up"))
    check: /up
    check-header:
      # Put a name of ALLOWED_HOSTS here. Django answers a check for 127.0.0.1 with 400.
      - "Host: shop.example"
      # With SECURE_SSL_REDIRECT, a redirect fails the check. SECURE_PROXY_SSL_HEADER must name this header.
      - "X-Forwarded-Proto: https"
  worker:
    # Old and new workers overlap during a deploy, so the process id, $$, gives each its own name.
    command: .venv/bin/python -m celery --app shop worker --concurrency 2 --hostname "$$@%h"
    protocol: none
    # Celery finishes its running tasks before it stops. Allow for the longest one.
    stop-timeout: 10m
