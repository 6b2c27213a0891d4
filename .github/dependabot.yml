# The cooldown leaves time for a malicious release to be found and withdrawn. Security updates do not wait for it.
version: 2
updates:
  - package-ecosystem: npm
    directories: [/, /tools/site]
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    commit-message: { prefix: deps }
    groups:
      # Each major version gets a pull request of its own.
      compatible:
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    commit-message: { prefix: ci }
    groups:
      actions:
        patterns: ["*"]
