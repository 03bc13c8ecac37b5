# The configuration of .ci/site. hooks.py adds the navigation.
# The site loads nothing from other hosts. That is why web fonts are off and repo_url is not set: with it, the theme calls GitHub's API.
site_name: winnow
site_description: The manual of winnow, an SQL engine for log files in S3, HDFS or a local folder
copyright: Apache License 2.0 · <a href="https://github.com/winnowdb/winnow">Source code</a>
docs_dir: ../../docs
exclude_docs: '*.go'
use_directory_urls: false
hooks: [hooks.py]
extra_css: [site.css]

theme:
  name: material
  custom_dir: theme
  font: false
  icon:
    logo: material/filter-variant
  features: [content.code.copy, navigation.footer, navigation.sections, search.highlight]
  palette:
    - {media: '(prefers-color-scheme: light)', scheme: default, primary: blue grey}
    - {media: '(prefers-color-scheme: dark)', scheme: slate, primary: blue grey}

plugins:
  - search:
      separator: '[\s\-,:;!=\[\]()"`/|]+|\.(?!\d)'

markdown_extensions:
  - toc: {permalink: true, toc_depth: 3}
  - pymdownx.highlight
  - pymdownx.superfences

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
