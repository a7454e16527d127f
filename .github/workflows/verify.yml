name: verify
on:
  push:
    branches: [main]
  pull_request:
jobs:
  verify:
    runs-on: ubuntu-latest
    timeout-minutes: 75
    strategy:
      fail-fast: false
      matrix:
        java: [17, 21, 25]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          # The last version runs the build. VirtualThreadsTest finds the other one in JAVA_HOME_25_X64.
          java-version: |
            25
            ${{ matrix.java }}
          cache: maven
      # The static checks and the second level run once.
      - if: matrix.java == 17
        run: .ci/run
      - if: matrix.java != 17
        run: mvn -B verify
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-logs-${{ matrix.java }}
          path: '**/target/*-reports/*.txt'
