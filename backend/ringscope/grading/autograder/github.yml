name: Autograding Tests
on: [push, repository_dispatch, workflow_dispatch]
permissions:
  contents: read
jobs:
  run-autograding-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Install Ringscope
        run: sudo bash .autograder/setup.sh
      - name: Grade
        run: sudo bash .autograder/grade.sh . --format github --book "$RUNNER_TEMP/grades"
      - uses: actions/upload-artifact@v6
        if: ${{ !cancelled() }}
        with:
          name: grade
          path: ${{ runner.temp }}/grades/index.html
