# The settings of the demo's shop. `dister deploy` stores them together with each release.
service: shop
cwd: releases/$RELEASE
strategy: canary
stages: 100%
processes:
  web:
    command: node shop.cjs
    check: /up
