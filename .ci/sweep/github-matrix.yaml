# A nightly sweep as a CI matrix (GitHub Actions; copy it to .github/workflows). The seeds begin at the commit's hash: new ones
# each time, and known to everybody who has the commit.
name: sweep
on:
  schedule:
    - cron: '0 2 * * *'
  workflow_dispatch:
jobs:
  shard:
    runs-on: ubuntu-latest
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: >-
          npx wavetank sim --seeds 40000 --from $((16#${GITHUB_SHA::8}))
          --shard ${{ matrix.shard }}/8 --keep-going --report part-${{ matrix.shard }}.json
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: part-${{ matrix.shard }}
          path: |
            part-*.json
            wavetank-failure-files/
  merge:
    needs: shard
    if: always()
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - run: npx wavetank merge part-*.json --coverage
