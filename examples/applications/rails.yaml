# Rails with Puma and Sidekiq. Copy this file into your repository as dister.yaml, and store the variables before the first deploy:
#
#   dister env set shop REPO=git@git.example.com:acme/shop.git REDIS_URL=redis://10.0.0.1:6379
#   dister env set shop RAILS_ENV=production RAILS_LOG_TO_STDOUT=1 RAILS_SERVE_STATIC_FILES=1
#   dister env set shop BUNDLE_DEPLOYMENT=1 BUNDLE_WITHOUT=development:test
#   dister keypair create shop
#   dister env set shop --secret SECRET_KEY_BASE
#   dister env set shop --secret DATABASE_URL
service: shop
cwd: /srv/shop/$RELEASE

# A release is read-only. For SQLite, set DATABASE_URL to sqlite3:storage/production.sqlite3. Do not share db, which contains the migrations.
shared: [storage]
writable: [tmp, log]

# The user of the service cannot write the system's gems, so BUNDLE_DEPLOYMENT puts the gems into vendor/bundle of the release.
# Bundler keeps its cache in HOME, so that user needs a home directory that it can write.
# The fetch gets no sealed variables, but assets:precompile starts Rails, which fails if anything reads a missing SECRET_KEY_BASE.
# Puma does not create the directory of its pid file.
fetch: >-
  git clone -q "$REPO" . && git checkout -q "$COMMIT"
  && bundle install
  && SECRET_KEY_BASE=unused bin/rails assets:precompile
  && mkdir -p tmp/pids

# The old release keeps serving during and after the migration, so drop a column only in a later release.
release-command: bin/rails db:migrate

# canary is for migrations that keep the old code working.
strategy: canary
processes:
  web:
    # `rails server` refuses to start beside another process of the release, because of tmp/pids/server.pid. Puma does not.
    # Without --bind, the `port` of config/puma.rb listens on all addresses.
    command: bundle exec puma --bind "tcp://$HOST:$PORT"
    count: 2
    # Before Rails 7.1, add the route: get "up", to: proc { [200, {}, ["up"]] }
    check: /up
    check-header:
      # Put your domain here. With config.hosts, Rails answers a check for 127.0.0.1 with 403.
      - "Host: shop.example"
      # With config.force_ssl, Rails otherwise answers with a redirect, which fails the check.
      - "X-Forwarded-Proto: https"
  worker:
    # Sidekiq returns unfinished jobs to the queue after --timeout seconds, so stop-timeout must be longer.
    command: bundle exec sidekiq --timeout 50
    protocol: none
    stop-timeout: 1m
