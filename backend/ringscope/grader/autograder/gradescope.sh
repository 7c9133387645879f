#!/usr/bin/env bash
# Programs run as other users, who must neither read the tests nor write the results.
mkdir -p /autograder/results
chmod 700 /autograder/source /autograder/results
rm -f /autograder/results/results.json
bash /autograder/source/grade.sh /autograder/submission \
  --format gradescope --out /autograder/results/results.json
# Lost points are no failure of the autograder.
test -s /autograder/results/results.json
