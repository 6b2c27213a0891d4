// The repositories for the files of examples/applications, with the settings that make a simpler dister.yaml fail.
//
//   GET /up      answers "up"
//   GET /        answers with the offer, the sealed secret, and the address of a built style sheet
//   GET /order   queues a job, which appends the offer and the secret to the file in $JOBS (only with a worker)
//   POST /notes  stores the body as a file with the name in the query, and as a row if there is a database
//   GET /notes   answers with the name and the size of each note
//
// The offer is "tea" in the first release, and "tea for 3" in the second, whose migration adds the price.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { migration } from "../../../release/test/django-shop.ts";
import { blocksOf } from "../../../release/test/page-blocks.ts";
import { EXAMPLES } from "../programs.ts";
import { NEXT, NEXT_CONFIG } from "./site.ts";

export type Files = Readonly<Record<string, string>>;

export interface ExampleShop {
  /** The text of dister.yaml. */
  readonly file: string;
  /** The name of the sealed variable that the page shows. */
  readonly secret: string;
  /** The lines of the environment that the file asks for, and those that keep the installation away from the network. */
  readonly variables: readonly string[];
  /** A shell command that creates the directory `repository`, before the files are written. */
  readonly generate?: string;
  /** What is appended to generated files. */
  readonly additions?: Files;
  /** Writes the lock file, after the files are written. */
  readonly lock?: readonly string[];
  readonly first: Files;
  readonly second: Files;
}

export const GUIDE = "docs/deploys/deploying.md";
const STYLE = "body { color: green }";

const example = (name: string): string => readFileSync(join(EXAMPLES, "applications", name), "utf8");

/** The file of the guide, for a program that greets over a WebSocket, and whose migration tool is a dev dependency. */
export const GUIDE_SHOP: ExampleShop = {
  file: blocksOf(GUIDE, "2. Describe the application", "yaml")[0]!.join("\n"),
  secret: "DB_PASSWORD",
  variables: ["NODE_ENV=production", "npm_config_offline=true"],
  lock: ["npm", "install", "--package-lock-only", "--offline"],
  first: {
    "package.json": JSON.stringify({
      scripts: { migrate: "node --require migrator --eval 0" },
      devDependencies: { migrator: "file:tool" },
    }),
    "tool/package.json": JSON.stringify({ name: "migrator", version: "1.0.0" }),
    "tool/index.js": "",
    "server.js": String.raw`const server = require("node:http").createServer((_, reply) => reply.end("up"));
server.on("upgrade", ({ headers }, socket) => {
  const accept = require("node:crypto").hash("sha1", headers["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11", "base64");
  socket.write("HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: " + accept + "\r\n\r\n");
  socket.end("\x81\x05hello", "latin1");
});
server.listen(process.env.PORT, process.env.HOST);`,
  },
  second: { "server.js": 'require("node:fs").writeFileSync("orders.json", "[]");' },
};

const nextPage = (offer: string): string => `import { readdirSync } from "node:fs";
export function GET() {
  const style = readdirSync(".next/static", { recursive: true }).find((file) => file.endsWith(".css"));
  return new Response(["${offer}", process.env.DATABASE_URL, "/_next/static/" + style].join(", "));
}`;

export const NEXT_SHOP: ExampleShop = {
  file: example("nextjs.yaml"),
  secret: "DATABASE_URL",
  variables: [
    "NODE_ENV=production",
    `NEXT_SERVER_ACTIONS_ENCRYPTION_KEY=${Buffer.alloc(32, 7).toString("base64")}`,
    "npm_config_prefer_offline=true",
    "npm_config_audit=false",
  ],
  // Without --empty, the build would download fonts.
  generate: `XDG_CONFIG_HOME=$PWD npx --yes --prefer-offline create-next-app@16.4.3 repository --yes --js --app --empty \
    --no-tailwind --no-linter --use-npm --skip-install --disable-git && cd repository && npm pkg set devDependencies.theme=file:theme dependencies.next=${NEXT.next}`,
  lock: ["npm", "install", "--package-lock-only", "--no-audit", "--no-fund", "--prefer-offline"],
  first: {
    "next.config.mjs": NEXT_CONFIG,
    "theme/package.json": JSON.stringify({ name: "theme", version: "1.0.0" }),
    "theme/shop.css": STYLE,
    "app/layout.js": `import "theme/shop.css";
export default ({ children }) => <html><body>{children}</body></html>;`,
    "app/about/page.js": "export const revalidate = 1; export default () => <h1>{Date.now()}</h1>;",
    "app/notes/route.js": `import { readdirSync, statSync, writeFileSync } from "node:fs";
export const GET = () => new Response(readdirSync("uploads").map((name) => name + ":" + statSync("uploads/" + name).size).join(" "));
export async function POST(request) {
  writeFileSync("uploads/" + request.nextUrl.searchParams.get("name"), await request.text());
  return new Response("stored");
}`,
    "app/up/route.js": 'export const GET = () => new Response("up");',
    "app/offer/route.js": nextPage("tea"),
    // Many sites rewrite paths in this way, for example to choose a language.
    "proxy.js": `import { NextResponse } from "next/server";
export const config = { matcher: "/" };
export default (request) => NextResponse.rewrite(new URL("/offer", request.url));`,
  },
  second: { "app/offer/route.js": nextPage("tea for 3") },
};

const railsProduct = (offer: string): string => `class Product < ApplicationRecord
  def self.offer = [${offer}, Rails.application.secret_key_base].join(", ")
end`;

export const RAILS_SHOP: ExampleShop = {
  file: example("rails.yaml"),
  secret: "SECRET_KEY_BASE",
  variables: [
    ...["RAILS_ENV=production", "RAILS_LOG_TO_STDOUT=1", "RAILS_SERVE_STATIC_FILES=1"],
    // BUNDLE_DEPLOYMENT would hide Debian's gems. BUNDLE_FROZEN is the same, but without the directory vendor/bundle.
    ...["BUNDLE_FROZEN=1", "BUNDLE_WITHOUT=development:test", "PATH=/usr/bin:/bin"],
  ],
  generate: "/usr/bin/rails new repository --minimal --skip-bundle --skip-listen",
  lock: ["/usr/bin/bundle", "lock", "--local"],
  first: {
    // The generated list has gems for development and for Sass, which would need many more packages.
    Gemfile: `source "https://gems.invalid"
gem "rails"
gem "sqlite3"
gem "puma"
gem "sidekiq"`,
    "config/initializers/shop.rb": `Rails.application.config.hosts << "shop.example"
Rails.application.config.force_ssl = true`,
    "config/routes.rb": `Rails.application.routes.draw do
  get "up", to: proc { [200, {}, ["up"]] }
  get "order", to: "shop#order"
  resources :notes
  root "shop#index"
end`,
    "app/controllers/shop_controller.rb": `class ShopController < ApplicationController
  def index = render(plain: [Product.offer, helpers.asset_path("application.css")].join(", "))
  def order = render(plain: OrderJob.perform_async)
end`,
    "app/controllers/notes_controller.rb": `class NotesController < ApplicationController
  skip_forgery_protection
  def index = render(plain: Note.pluck(:name).map { |name| "#{name}:#{Rails.root.join("storage", name).size}" }.join(" "))
  def create
    Rails.root.join("storage", params[:name]).binwrite(request.raw_post)
    Note.create!(name: params[:name])
    render(plain: "stored")
  end
end`,
    "app/models/note.rb": "class Note < ApplicationRecord; end",
    "app/jobs/order_job.rb": `class OrderJob
  include Sidekiq::Worker
  def perform = File.write(ENV["JOBS"], Product.offer + "\\n", mode: "a")
end`,
    "app/models/product.rb": railsProduct("first.name"),
    "db/migrate/1_create_products.rb": `class CreateProducts < ActiveRecord::Migration[6.1]
  def change
    create_table(:products) { |table| table.string :name }
    create_table(:notes) { |table| table.string :name }
    execute "insert into products (name) values ('tea')"
  end
end`,
  },
  second: {
    "app/models/product.rb": railsProduct('"#{first.name} for #{first.price}"'),
    "db/migrate/2_add_price.rb": `class AddPrice < ActiveRecord::Migration[6.1]
  def change = %i[products notes].each { |table| add_column(table, :price, :integer, default: 3) }
end`,
  },
};

const djangoOffer = (column: string): string => `from django.conf import settings
from django.db import connection
def offer():
    with connection.cursor() as cursor:
        cursor.execute("select ${column} from products")
        return f"{cursor.fetchone()[0]}, {settings.SECRET_KEY}"`;

const DJANGO_NOTE = `from django.db import models
class Note(models.Model):
    name = models.TextField()`;

const djangoMigration = (after: string, operation: string): string => `from django.db import migrations, models
class Migration(migrations.Migration):
    dependencies = [("shop", "${after}")]
    operations = [migrations.${operation}]`;

export const DJANGO_CELERY_SHOP: ExampleShop = {
  file: example("django.yaml"),
  secret: "SECRET_KEY",
  variables: [
    "PYTHONUNBUFFERED=1",
    ...["PATH=/usr/bin:/bin", "PYTHONPATH=/usr/lib/python3/dist-packages", "PIP_NO_INDEX=1", "PIP_NO_DEPS=1"],
  ],
  generate: "mkdir repository && /usr/bin/python3 -m django startproject shop repository",
  additions: {
    "shop/settings.py": `import os
${example("django.yaml")
  .match(/(?<=^# {3})[A-Z].*/gm)!
  .join("\n")}
DEBUG = False
SECRET_KEY = os.environ["SECRET_KEY"]
ALLOWED_HOSTS = ["shop.example"]
SECURE_SSL_REDIRECT = True
SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")
INSTALLED_APPS += ["shop"]
STATICFILES_STORAGE = "django.contrib.staticfiles.storage.ManifestStaticFilesStorage"`,
  },
  first: {
    "requirements.txt": "Django\ngunicorn\ncelery\nredis\n",
    "shop/models.py": DJANGO_NOTE,
    "shop/views.py": `from django.core.files.base import ContentFile
from django.core.files.storage import default_storage
from django.http import HttpResponse
from django.views.decorators.csrf import csrf_exempt
from shop.models import Note
@csrf_exempt
def notes(request):
    if request.method == "GET":
        return HttpResponse(" ".join(f"{note.name}:{default_storage.size(note.name)}" for note in Note.objects.all()))
    Note.objects.create(name=default_storage.save(request.GET["name"], ContentFile(request.read())))
    return HttpResponse("stored")`,
    "shop/static/shop.css": STYLE,
    "shop/celery.py": `import os
from celery import Celery
from shop.offer import offer
os.environ["DJANGO_SETTINGS_MODULE"] = "shop.settings"
app = Celery("shop", broker=os.environ["REDIS_URL"])
@app.task
def order():
    with open(os.environ["JOBS"], "a") as jobs:
        jobs.write(offer() + "\\n")`,
    "shop/urls.py": `from django.http import HttpResponse
from django.templatetags.static import static
from django.urls import path
from shop.celery import order
from shop.offer import offer
from shop.views import notes
urlpatterns = [
    path("notes", notes),
    path("", lambda request: HttpResponse(f"{offer()}, {static('shop.css')}")),
    path("order", lambda request: HttpResponse(order.delay().id)),
    path("up", lambda request: HttpResponse("up")),
]`,
    "shop/offer.py": djangoOffer("name"),
    "shop/migrations/__init__.py": "",
    "shop/migrations/0001_products.py": migration(undefined, "create table products as select 'tea' as name"),
    "shop/migrations/0002_notes.py": djangoMigration(
      "0001_products",
      'CreateModel("Note", [("id", models.BigAutoField(primary_key=True)), ("name", models.TextField())])',
    ),
  },
  second: {
    "shop/offer.py": djangoOffer("name || ' for ' || price"),
    "shop/migrations/0003_price.py": migration("0002_notes", "alter table products add price integer default 3"),
    // After this migration, the old code cannot store a note.
    "shop/migrations/0004_stars.py": djangoMigration(
      "0003_price",
      'AddField("Note", "stars", models.IntegerField(default=0))',
    ),
    "shop/models.py": `${DJANGO_NOTE}\n    stars = models.IntegerField(default=0)`,
  },
};
