// The repositories for the files of examples/applications, with the settings that make a simpler dister.yaml fail.
//
//   GET /up      answers "up"
//   GET /        answers with the offer, the sealed secret, and the address of a built style sheet
//   GET /order   queues a job, which appends the offer and the secret to the file in $JOBS (only with a worker)
//
// The offer is "tea" in the first release, and "tea for 3" in the second, whose migration adds the price.

import { DJANGO_SHOP, migration } from "../../../release/test/django-shop.ts";
import { NEXT, NEXT_CONFIG } from "./site.ts";

export type Files = Readonly<Record<string, string>>;

export interface ExampleShop {
  /** The name of the file in examples/applications. */
  readonly file: string;
  /** The name of the sealed variable that the page shows. */
  readonly secret: string;
  /** The lines of the environment that the file asks for, and those that keep the installation away from the network. */
  readonly variables: readonly string[];
  /** Creates the directory `repository`, before the files are written. */
  readonly generate?: readonly string[];
  /** Writes the lock file, after the files are written. */
  readonly lock?: readonly string[];
  readonly first: Files;
  readonly second: Files;
}

const STYLE = "body { color: green }";

const nextPage = (offer: string): string => `import { readdirSync } from "node:fs";
export function GET() {
  const style = readdirSync(".next/static", { recursive: true }).find((file) => file.endsWith(".css"));
  return new Response(["${offer}", process.env.DATABASE_URL, "/_next/static/" + style].join(", "));
}`;

export const NEXT_SHOP: ExampleShop = {
  file: "nextjs.yaml",
  secret: "DATABASE_URL",
  variables: [
    "NODE_ENV=production",
    `NEXT_SERVER_ACTIONS_ENCRYPTION_KEY=${Buffer.alloc(32, 7).toString("base64")}`,
    "npm_config_prefer_offline=true",
    "npm_config_audit=false",
  ],
  lock: ["npm", "install", "--package-lock-only", "--no-audit", "--no-fund", "--prefer-offline"],
  first: {
    "package.json": JSON.stringify({
      private: true,
      scripts: { build: "next build" },
      dependencies: NEXT,
      devDependencies: { theme: "file:theme" },
    }),
    "next.config.mjs": NEXT_CONFIG,
    "theme/package.json": JSON.stringify({ name: "theme", version: "1.0.0" }),
    "theme/shop.css": STYLE,
    "app/layout.js": `import "theme/shop.css";
export default ({ children }) => <html><body>{children}</body></html>;`,
    "app/about/page.js": "export default () => <h1>About</h1>;",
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
  file: "rails.yaml",
  secret: "SECRET_KEY_BASE",
  variables: [
    ...["RAILS_ENV=production", "RAILS_LOG_TO_STDOUT=1", "RAILS_SERVE_STATIC_FILES=1"],
    // BUNDLE_DEPLOYMENT would hide Debian's gems. BUNDLE_FROZEN is the same, but without the directory vendor/bundle.
    ...["BUNDLE_FROZEN=1", "BUNDLE_WITHOUT=development:test", "PATH=/usr/bin:/bin"],
  ],
  generate: ["/usr/bin/rails", "new", "repository", "--minimal", "--skip-bundle", "--skip-listen"],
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
  root "shop#index"
end`,
    "app/controllers/shop_controller.rb": `class ShopController < ApplicationController
  def index = render(plain: [Product.offer, helpers.asset_path("application.css")].join(", "))
  def order = render(plain: OrderJob.perform_async)
end`,
    "app/jobs/order_job.rb": `class OrderJob
  include Sidekiq::Worker
  def perform = File.write(ENV["JOBS"], Product.offer + "\\n", mode: "a")
end`,
    "app/models/product.rb": railsProduct("first.name"),
    "db/migrate/1_create_products.rb": `class CreateProducts < ActiveRecord::Migration[6.1]
  def change
    create_table(:products) { |table| table.string :name }
    execute "insert into products (name) values ('tea')"
  end
end`,
  },
  second: {
    "app/models/product.rb": railsProduct('"#{first.name} for #{first.price}"'),
    "db/migrate/2_add_price.rb": `class AddPrice < ActiveRecord::Migration[6.1]
  def change = add_column(:products, :price, :integer, default: 3)
end`,
  },
};

const djangoOffer = (column: string): string => `from django.conf import settings
from django.db import connection
def offer():
    with connection.cursor() as cursor:
        cursor.execute("select ${column} from products")
        return f"{cursor.fetchone()[0]}, {settings.SECRET_KEY}"`;

export const DJANGO_CELERY_SHOP: ExampleShop = {
  file: "django.yaml",
  secret: "SECRET_KEY",
  variables: [
    "PYTHONUNBUFFERED=1",
    ...["PATH=/usr/bin:/bin", "PYTHONPATH=/usr/lib/python3/dist-packages", "PIP_NO_INDEX=1", "PIP_NO_DEPS=1"],
  ],
  first: {
    "requirements.txt": "Django\ngunicorn\ncelery\nredis\n",
    "manage.py": DJANGO_SHOP["manage.py"]!,
    "shop/__init__.py": "",
    "shop/wsgi.py": DJANGO_SHOP["shop/wsgi.py"]!,
    "shop/settings.py": `import os
SECRET_KEY = os.environ["SECRET_KEY"]
ALLOWED_HOSTS = ["shop.example"]
SECURE_SSL_REDIRECT = True
SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")
MIDDLEWARE = ["django.middleware.security.SecurityMiddleware", "django.middleware.common.CommonMiddleware"]
ROOT_URLCONF = "shop.urls"
INSTALLED_APPS = ["django.contrib.staticfiles", "shop"]
STATIC_URL = "/static/"
STATIC_ROOT = "staticfiles"
STATICFILES_STORAGE = "django.contrib.staticfiles.storage.ManifestStaticFilesStorage"
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": os.environ["DB_FILE"]}}`,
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
urlpatterns = [
    path("", lambda request: HttpResponse(f"{offer()}, {static('shop.css')}")),
    path("order", lambda request: HttpResponse(order.delay().id)),
    path("up", lambda request: HttpResponse("up")),
]`,
    "shop/offer.py": djangoOffer("name"),
    "shop/migrations/__init__.py": "",
    "shop/migrations/0001_products.py": migration(undefined, "create table products as select 'tea' as name"),
  },
  second: {
    "shop/offer.py": djangoOffer("name || ' for ' || price"),
    "shop/migrations/0002_price.py": migration("0001_products", "alter table products add price integer default 3"),
  },
};
