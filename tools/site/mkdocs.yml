# The documentation site, which scripts/site.sh builds with Zensical. test/repo/lint checks that the navigation lists every page.
site_name: brolga
site_description: A Kafka-compatible message broker in one binary
docs_dir: pages
site_dir: html

theme:
  font: false # the site loads nothing from other hosts
  logo: icon.svg
  favicon: icon.svg
  features: [content.code.copy, navigation.footer, navigation.sections, navigation.tabs, navigation.top, search.highlight]
  palette:
    - { media: "(prefers-color-scheme: light)", scheme: default, toggle: { icon: lucide/sun, name: Switch to the dark theme } }
    - { media: "(prefers-color-scheme: dark)", scheme: slate, toggle: { icon: lucide/moon, name: Switch to the light theme } }
extra_css: [site.css]
extra_javascript: [mermaid.tiny.js]

validation:
  invalid_links: true
  invalid_link_anchors: true

markdown_extensions:
  - tables
  - pymdownx.highlight: { pygments_lang_class: true }
  - pymdownx.magiclink
  - pymdownx.superfences:
      custom_fences:
        - { name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format "" }
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } } # the same anchors as on GitHub

nav:
  - Home:
      - Introduction: README.md
      - All pages: contents.md
  - Tutorials:
      - First steps: tutorials/first-steps.md
      - A tour of the console: tutorials/console-tour.md
      - Update accounts in order: tutorials/ordered-queue.md
      - Query a topic with SQL: tutorials/sql.md
      - Follow a PostgreSQL table with Debezium: tutorials/debezium.md
      - Following a Kafka course: tutorials/classroom-lab.md
  - Using brolga:
      - How do I…: use/how-do-i.md
      - Applications:
          - Connecting an application: use/clients.md
          - Consumer groups: use/consumer-groups.md
          - Share groups (queues): use/share-groups.md
          - Queue workers in any language: use/workers.md
          - Kafka Streams: use/streams-groups.md
          - Schema registry: use/schema-registry.md
          - Schema tools: use/schema-tools.md
          - HTTP proxy: use/http-proxy.md
          - Topics as SQL tables: use/tables.md
          - Running connectors: use/connectors.md
      - Console and commands:
          - Web console: use/console.md
          - Single sign-on: use/console-sso.md
          - Command line: use/cli.md
          - Connecting and scripting: use/cli-connect.md
          - A cluster in one file: use/apply.md
          - Kafka's tools: use/tools.md
          - brolga doctor: use/doctor.md
      - Development and migration:
          - Brokers in tests: use/embedded.md
          - Fault injection: use/fault-injection.md
          - Containers: use/containers.md
          - Use brolga with your Kafka cluster: use/your-kafka-cluster.md
          - Migrating from Kafka: use/moving-from-kafka.md
  - Operating brolga:
      - Set up:
          - Operations guide: operate/guide.md
          - Installation: operate/install.md
          - Kubernetes: operate/kubernetes.md
          - Configuration: operate/configuration.md
          - Separate services: operate/services.md
          - Sizing: operate/sizing.md
      - Secure:
          - Security: operate/security.md
          - Securing a running cluster: operate/secure-a-cluster.md
          - Rotating credentials: operate/credentials.md
          - Groups and roles: operate/roles.md
          - Delegation tokens: operate/delegation-tokens.md
          - Client quotas: operate/quotas.md
      - Maintain:
          - Monitoring: operate/monitoring.md
          - Notifications: operate/notifications.md
          - Client metrics: operate/client-metrics.md
          - Upgrading: operate/upgrades.md
          - Balancing: operate/balancing.md
          - Throttles: operate/throttles.md
      - Store and copy:
          - Choosing an object store: operate/object-stores.md
          - Tiered storage: operate/tiered-storage.md
          - Backup and restore: operate/backup.md
          - Mirroring: operate/mirroring.md
      - Recover:
          - Runbook: operate/runbook.md
          - Failover: operate/failover.md
          - Disks: operate/disks.md
          - Corrupt replicas: operate/corruption.md
          - Controller quorum: operate/quorum.md
  - Explanations:
      - FAQ: explanation/faq.md
      - Guarantees: explanation/guarantees.md
      - Benchmarks: explanation/benchmarks.md
      - How brolga is tested: explanation/testing.md
  - Reference:
      - General:
          - Glossary: reference/glossary.md
          - Compatibility with Kafka: reference/compatibility.md
          - Stability: reference/stability.md
          - Configuration keys: reference/configuration.md
          - Service settings: reference/services.md
          - Resource limits: reference/limits.md
          - Metrics and findings: reference/metrics.md
      - Commands and console:
          - Commands: reference/cli.md
          - Command behavior: reference/cli-behavior.md
          - Apply file format: reference/apply.md
          - Console: reference/console.md
          - Client properties: reference/client-properties.md
          - AWS credentials: reference/aws-credentials.md
      - Applications:
          - Client errors: reference/client-errors.md
          - Groups: reference/groups.md
          - Schema formats: reference/schema-formats.md
          - Schema registry API: reference/schema-registry-api.md
          - HTTP proxy API: reference/http-proxy-api.md
          - Tables: reference/tables.md
          - Test brokers: reference/test-brokers.md
      - Operations:
          - Packages: reference/packages.md
          - Container image: reference/containers.md
          - Helm chart: reference/helm-chart.md
          - Strimzi: reference/strimzi.md
          - Security: reference/security.md
          - Quotas: reference/quotas.md
          - Balancing: reference/balancing.md
          - Quorum: reference/quorum.md
      - Data:
          - Tiered storage: reference/tiered-storage.md
          - Backups: reference/backup.md
          - Mirroring: reference/mirroring.md
          - Takeover from Kafka: reference/takeover.md
          - Replica recovery: reference/replica-recovery.md
          - Metadata format: reference/format/quorum.md
          - Remote log format: reference/format/remote-log.md
      - Measurements:
          - Benchmark results: reference/benchmark-results.md
          - Sizing: reference/sizing.md
          - File faults: reference/file-faults.md
  - Project:
      - Release notes: repository/CHANGELOG.md
      - Security model: repository/SECURITY.md
      - Contributing:
          - Workflow: repository/CONTRIBUTING.md
          - Conventions and style: contributing/conventions.md
          - The tests: repository/test/README.md
      - Recipes for contributors:
          - Topic config: contributing/topic-config.md
          - Configuration key: contributing/configuration-key.md
          - Kafka API: contributing/kafka-api.md
          - Admin API operation: contributing/admin-api.md
          - Private message: contributing/private-message.md
          - New Kafka release: contributing/kafka-release.md
          - Command or option: contributing/command.md
          - Metric: contributing/metric.md
          - Console page: contributing/console-page.md
          - Scenario test: contributing/scenario-test.md
          - Mutant: contributing/mutant.md
          - Documentation: contributing/documentation.md
      - Architecture: repository/ARCHITECTURE.md
      - Releasing: releasing.md
      - Design decisions:
          - decisions/0001-respond-after-metadata-is-applied.md
          - decisions/0002-reject-unsupported-safety-settings.md
          - decisions/0003-deduplicate-across-restarts.md
          - decisions/0004-console-api-without-a-framework.md
          - decisions/0005-custom-filter-language.md
          - decisions/0006-benchmark-charts-as-plain-svg.md
          - decisions/0007-console-history-and-saved-searches.md
          - decisions/0008-schema-registry-fencing.md
          - decisions/0009-balancer-state-in-config-records.md
          - decisions/0010-tiered-storage.md
          - decisions/0011-backup-and-restore.md
