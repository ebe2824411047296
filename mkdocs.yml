# `make docs` builds the manual as a website, with Material for MkDocs 8 or 9, as Debian 12 and 13 have them.
# The navigation comes from docs/README.md.
site_name: Honua GitOps
site_dir: dist/docs
strict: true
use_directory_urls: false # so that the site also works from a disk

theme:
  name: material
  custom_dir: internal/tools/site/theme
  font: false # the theme would load its fonts from another host
  logo: assets/icon.svg
  favicon: assets/icon.svg
  features: [navigation.top, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: teal
      toggle: { icon: material/weather-night, name: Use the dark theme }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: teal
      toggle: { icon: material/weather-sunny, name: Use the light theme }

extra_css: [assets/manual.css]

extra:
  # Links that leave docs/ lead here. With repo_url, the theme would call the Git host's API on every page.
  source_url: https://github.com/honua-io/honua-gitops/blob/main/

markdown_extensions:
  - pymdownx.superfences
  - sane_lists
  - toc: { permalink: true }

hooks:
  - internal/tools/site/navigation.py
  - internal/tools/site/diagrams.py
  - internal/tools/site/dialect.py
  - internal/tools/site/assets.py
  - internal/tools/site/links.py
