#!/usr/bin/env bash
# Students' programs run as other users. They must not read the tests or write the results.
mkdir -p /autograder/results
chmod 700 /autograder/source /autograder/results
rm -f /autograder/results/results.json
bash /autograder/source/grade.sh /autograder/submission \
  --format gradescope --out /autograder/results/results.json
# The autograder succeeds if it wrote results, even if the student lost points.
test -s /autograder/results/results.json
