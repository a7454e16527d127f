version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    ignore:
      # The tests need old clients, and the SDK uses internals of the current one. CONTRIBUTING.md has the steps.
      - dependency-name: 'org.apache.kafka:*'
    groups:
      patches:
        update-types: [patch]
