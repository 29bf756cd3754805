# These are not listed, on purpose:
#   - test/e2e/compat, test/e2e/apps and test/e2e/tables have the versions of other software that brolga is documented to work with,
#     including old ones.
#   - test/framework/azurite has the last version that supports Node.js 20.
#   - The Dockerfiles, examples/node and examples/pytest use floating tags or version ranges.
#   - The Helm chart has no dependencies.
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
    cooldown: { default-days: 7 }
    commit-message: { prefix: ci }
    groups:
      actions: { patterns: ["*"] }

  - package-ecosystem: gomod
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    commit-message: { prefix: deps }
    groups:
      # An update of franz-go may have to wait until brolga supports the same Kafka release.
      franz-go: { patterns: ["github.com/twmb/franz-go*"] }
      go: { patterns: ["*"], exclude-patterns: ["github.com/twmb/franz-go*"] }

  - package-ecosystem: gomod
    directories: [/tools/actionlint, /tools/golangci-lint]
    schedule: { interval: monthly }
    cooldown: { default-days: 7 }
    commit-message: { prefix: tools }
    allow: # go.mod marks tools as indirect, which Dependabot skips by default
      - { dependency-name: github.com/rhysd/actionlint, dependency-type: all }
      - { dependency-name: github.com/golangci/golangci-lint/v2, dependency-type: all }

  # These are grouped because a maintainer has to rebuild the committed assets for each pull request; see RELEASING.md.
  - package-ecosystem: npm
    directory: /internal/service/console/ui
    schedule: { interval: monthly }
    cooldown: { default-days: 7 }
    commit-message: { prefix: console }
    groups:
      console: { update-types: [minor, patch] }
      console-major: { update-types: [major] }
    ignore:
      - { dependency-name: "@types/node", update-types: ["version-update:semver-major"] } # follows the oldest supported Node.js

  - package-ecosystem: npm
    directories: [/test/e2e/console/browser, /tools/site]
    schedule: { interval: monthly }
    cooldown: { default-days: 7 }
    commit-message: { prefix: tools }
    groups:
      npm-tools: { update-types: [minor, patch] }

  - package-ecosystem: pip
    directories: [/tools/lint, /tools/site]
    schedule: { interval: monthly }
    cooldown: { default-days: 7 }
    commit-message: { prefix: tools }
    groups:
      python-tools: { patterns: ["*"] }

  - package-ecosystem: maven
    directories: [/examples/junit, /examples/spring-boot]
    schedule: { interval: monthly }
    cooldown: { default-days: 7 }
    commit-message: { prefix: examples }
    groups:
      examples: { patterns: ["*"] }
    ignore:
      - { dependency-name: "io.brolga:*" } # a local jar
      - { dependency-name: "org.apache.kafka:*" } # follows KAFKA_VERSION
      - { dependency-name: "*", update-types: ["version-update:semver-major"] } # the documentation is for JUnit 5, for example
