# The documentation site, which scripts/site.sh builds with Zensical. test/lint checks that the navigation lists every page.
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
  - pymdownx.highlight
  - pymdownx.magiclink
  - pymdownx.superfences:
      custom_fences:
        - { name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format "" }
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } } # the same anchors as on GitHub
