# Next.js. Copy this file into your repository as dister.yaml, and store the variables before the first deploy:
#
#   dister env set shop REPO=git@git.example.com:acme/shop.git NODE_ENV=production
#   dister env set shop NEXT_SERVER_ACTIONS_ENCRYPTION_KEY="$(openssl rand -base64 32)"
#   dister keypair create shop
#   dister env set shop --secret DATABASE_URL
service: shop
cwd: /srv/shop/$RELEASE

# A release is read-only. Next.js writes its caches and regenerated pages to .next.
shared: [uploads]
writable: [.next]

# The fetch gets no sealed variables, so a page that needs one must be rendered for each request, and not by the build.
# Do not seal NEXT_SERVER_ACTIONS_ENCRYPTION_KEY: each machine builds for itself, and all builds need the same key.
# The build writes NEXT_PUBLIC_* into its files, so a new value needs a new release.
# With NODE_ENV=production, npm leaves out the dev dependencies that the build needs, unless it gets --include=dev.
# npm keeps its cache in HOME, so the user of the service needs a home directory that it can write.
fetch: >-
  git clone -q "$REPO" . && git checkout -q "$COMMIT"
  && npm ci --include=dev
  && npm run build

# Next.js has no migrations. If your database library has them, run them here.
# release-command: npm run migrate

strategy: canary
processes:
  web:
    # `next start` reads PORT but ignores HOST, and listens on all addresses without --hostname.
    # With --hostname "$HOST", Next.js takes a rewrite in proxy.js or middleware.js for another server, and answers 500 behind HTTPS.
    # dister connects to 127.0.0.1, so localhost must not resolve to ::1.
    command: node --dns-result-order=ipv4first node_modules/.bin/next start --hostname localhost
    # Add app/up/route.js: export const GET = () => new Response("up");
    check: /up
