# Tests, signs and uploads a tagged version. A maintainer then publishes it: see RELEASING.md.
name: release
on:
  push:
    tags: ['v[0-9]*']
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - uses: ./.github/actions/maven
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - name: Compare the tag with the version
        run: |
          version=$(sed -n 's|^  <version>\(.*\)</version>$|\1|p' pom.xml)
          if [[ $GITHUB_REF_NAME != "v$version" || $version == *-SNAPSHOT ]]; then
            echo "::error::The tag is $GITHUB_REF_NAME and pom.xml has $version. Both must name the same release."
            exit 1
          fi
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run --all
      - uses: actions/upload-artifact@v4
        with:
          name: released-api
          path: sdk-tests/api/target/released
          if-no-files-found: error
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-logs
          path: '**/target/*-reports/*.txt'
  # Only this job has the secrets. It runs no tests, and uses no cache that another job could have written.
  upload:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 45
    environment: maven-central
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
          server-id: central
          server-username: CENTRAL_USERNAME
          server-password: CENTRAL_PASSWORD
          gpg-private-key: ${{ secrets.GPG_PRIVATE_KEY }}
      - uses: ./.github/actions/maven
      - run: mvn -B clean deploy -T1 -Dpublished -Prelease -DskipUpload=false
        env:
          CENTRAL_USERNAME: ${{ secrets.CENTRAL_USERNAME }}
          CENTRAL_PASSWORD: ${{ secrets.CENTRAL_PASSWORD }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.GPG_PASSPHRASE }}
