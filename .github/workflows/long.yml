# The tests that take too long for each change. A failure prints its seed.
name: long
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: all targets
            run: .ci/run --all
          - name: Testcontainers
            run: .ci/check-skips mvn -B -Pdocker -pl sdk-tests/contracts,sdk/spring-boot-starter,examples -am verify
          - name: simulations of the core, the ledger and the loop
            run: >-
              mvn -B -pl sdk -am test -Dsurefire.failIfNoSpecifiedTests=false
              -Dtest=CoreSimulationTest,LedgerSimulationTest,LoopSimulationTest
              -Dsimulation.core.seed="$SEED" -Dsimulation.core.steps=50000000 -Dledger.seed="$SEED" -Dledger.seeds=100000
              -Dsimulation.loop.seed="$SEED" -Dsimulation.loop.seeds=20000
          - name: simulations of the cluster and the processors
            run: mvn -B -Psimulation -pl sdk-tests/contracts -am test -DtotalsOnly=false
          - name: differential tests
            run: mvn -B -Pdifferential -pl sdk-tests/reference-cluster -am test -DtotalsOnly=false
          - name: all clients
            run: mvn -B -Pall-clients -pl sdk-tests/standalone-cluster -am verify
    env:
      # These three simulations count up from a fixed seed. The other tests draw theirs.
      SEED: ${{ github.run_number }}000000
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: ./.github/actions/maven
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      # .ci/run --all installs MySQL with it.
      - uses: mamba-org/setup-micromamba@v2
        if: matrix.name == 'all targets'
      - run: ${{ matrix.run }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-logs-${{ strategy.job-index }}
          path: '**/target/*-reports/*.txt'
