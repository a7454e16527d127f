# Publishes the Javadoc of the main branch on GitHub Pages.
name: javadoc
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency: javadoc
jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: ./.github/actions/maven
      - run: mvn -B -Dpublished -Pjavadoc
      - uses: actions/upload-pages-artifact@v3
        with:
          path: target/reports/apidocs
  publish:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - id: pages
        uses: actions/deploy-pages@v4
