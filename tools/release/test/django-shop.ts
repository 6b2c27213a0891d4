// The repository of a small Django site with a worker. It needs PostgreSQL, and logs in with DB_HOST and DB_PASSWORD.

export function migration(after: string | undefined, sql: string): string {
  return `from django.db import migrations
class Migration(migrations.Migration):
    dependencies = [${after === undefined ? "" : `("shop", "${after}")`}]
    operations = [migrations.RunSQL("${sql}")]`;
}

export const DJANGO_SHOP: Readonly<Record<string, string>> = {
  "manage.py": `import os, sys
from django.core.management import execute_from_command_line
os.environ["DJANGO_SETTINGS_MODULE"] = "shop.settings"
execute_from_command_line(sys.argv)`,

  "shop/__init__.py": "",

  "shop/settings.py": `import os
SECRET_KEY = "unused"
ALLOWED_HOSTS = ["*"]
ROOT_URLCONF = "shop.urls"
INSTALLED_APPS = ["shop"]
DATABASES = {"default": {
    "ENGINE": "django.db.backends.postgresql", "NAME": "shop", "USER": "shop",
    "HOST": os.environ["DB_HOST"], "PASSWORD": os.environ["DB_PASSWORD"],
}}`,

  "shop/wsgi.py": `import os
from django.core.wsgi import get_wsgi_application
os.environ["DJANGO_SETTINGS_MODULE"] = "shop.settings"
application = get_wsgi_application()`,

  "shop/urls.py": `import os
from django.db import connection
from django.http import HttpResponse
from django.urls import path
def home(request):
    with connection.cursor() as cursor:
        cursor.execute("select count(*) from reports")
    print("a visitor is here", flush=True)
    return HttpResponse(os.environ["RELEASE"])
urlpatterns = [path("", home), path("up", lambda request: HttpResponse("up"))]`,

  "shop/migrations/__init__.py": "",
  "shop/migrations/0001_reports.py": migration(
    undefined,
    "create table reports (machine text, at timestamp default now())",
  ),

  "shop/management/commands/mailer.py": `import time
from django.core.management import BaseCommand
from django.db import connection
class Command(BaseCommand):
    def handle(self, **options):
        connection.ensure_connection()
        print("the mailer waits for work", flush=True)
        time.sleep(1e6)`,

  "shop/management/commands/report.py": `import socket
from django.core.management import BaseCommand
from django.db import connection
class Command(BaseCommand):
    def handle(self, **options):
        connection.cursor().execute("insert into reports (machine) values (%s)", [socket.gethostname()])`,
};
