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
      - Console tour: tutorials/console-tour.md
      - Following a Kafka course: tutorials/classroom-lab.md
      - Ordered queue: tutorials/ordered-queue.md
      - SQL: tutorials/sql.md
      - Debezium: tutorials/debezium.md
  - Using brolga:
      - Write applications:
          - Clients: use/clients.md
          - Consumer groups and Kafka Streams: use/consumer-groups.md
          - Share groups (queues): use/share-groups.md
          - Queue workers: use/workers.md
          - Single jobs: use/jobs.md
          - Transactions: use/transactions.md
          - Retention and compaction: use/retention.md
          - Brokers in tests: use/embedded.md
      - Use the tools:
          - How do I…: use/how-do-i.md
          - Command line: use/cli.md
          - Connecting to a cluster: use/cli-connect.md
          - Console: use/console.md
          - A cluster in a file: use/apply.md
          - Containers: use/containers.md
      - Integrate:
          - Schema registry: use/schema-registry.md
          - HTTP proxy: use/http-proxy.md
          - SQL tables: use/tables.md
          - Connectors: use/connectors.md
          - Your Kafka cluster: use/your-kafka-cluster.md
          - Migrating from Kafka: use/moving-from-kafka.md
  - Operating brolga:
      - Set up a cluster:
          - Production checklist and sizing: operate/checklist.md
          - Installation: operate/install.md
          - Operations guide: operate/guide.md
          - Kubernetes: operate/kubernetes.md
          - Gateway API: operate/gateway-api.md
          - Strimzi's operators: operate/strimzi.md
          - Ports: operate/ports.md
          - Configuration: operate/configuration.md
          - Separate services: operate/services.md
      - Secure it:
          - Users, ACLs and TLS: operate/security.md
          - Securing a running cluster: operate/secure-a-cluster.md
          - Rotating credentials: operate/credentials.md
          - Quotas: operate/quotas.md
          - Encrypting the disks: operate/encryption-at-rest.md
      - Maintain it:
          - Monitoring and doctor: operate/monitoring.md
          - Notifications: operate/notifications.md
          - Upgrading: operate/upgrades.md
          - Adding and removing brokers: operate/balancing.md
          - Queues in production: operate/queues.md
      - Store and copy:
          - Object stores: operate/object-stores.md
          - Tiered storage: operate/tiered-storage.md
          - Backup and restore: operate/backup.md
          - Mirroring: operate/mirroring.md
      - Recover:
          - Runbook of alerts: operate/runbook.md
          - Failed brokers and disks: operate/recovery.md
          - Controller quorum: operate/quorum.md
  - Explanations:
      - Guarantees: explanation/guarantees.md
      - Security model: explanation/security-model.md
      - Benchmarks: explanation/benchmarks.md
      - Compatibility: reference/compatibility.md
  - Reference:
      - Clients and queues:
          - Client errors: reference/client-errors.md
          - Queues: reference/queues.md
          - Groups: reference/groups.md
          - Quotas: reference/quotas.md
          - Test brokers: reference/test-brokers.md
      - Tools:
          - Commands: reference/cli.md
          - How the commands behave: reference/command-behavior.md
          - Connections: reference/connections.md
          - Records and filters: reference/records.md
          - Console: reference/console.md
      - Settings:
          - Configuration keys: reference/configuration.md
          - Service settings: reference/services.md
          - Image variables: reference/image-variables.md
          - Helm chart: reference/helm-chart.md
          - Limits: reference/limits.md
          - Performance tuning: reference/performance.md
      - Security:
          - TLS and authentication: reference/authentication.md
          - Who has access: reference/access.md
          - Audit log: reference/audit-log.md
          - AWS and Azure credentials: reference/cloud-credentials.md
      - Monitoring:
          - Metrics: reference/metrics.md
          - When findings appear: reference/findings.md
          - Notifications: reference/notifications.md
      - Cluster and storage:
          - Replicas: reference/replicas.md
          - Controllers: reference/controllers.md
          - Balancing: reference/balancing.md
          - Tiered storage: reference/tiered-storage.md
          - Backups: reference/backups.md
          - Mirrors: reference/mirrors.md
          - Takeover from Kafka: reference/takeover.md
      - Schemas, HTTP and tables:
          - Schema formats: reference/schema-formats.md
          - Registry API: reference/schema-registry-api.md
          - Proxy API: reference/http-proxy-api.md
          - Table types: reference/table-types.md
          - Table writers and views: reference/tables.md
  - Project:
      - Release notes: repository/CHANGELOG.md
      - Security policy: repository/SECURITY.md
      - Contributing: repository/CONTRIBUTING.md
      - Recipes: repository/internal/RECIPES.md
      - Architecture: repository/ARCHITECTURE.md
      - Glossary: repository/internal/GLOSSARY.md
      - The tests: repository/test/README.md
      - Releasing: repository/RELEASING.md
