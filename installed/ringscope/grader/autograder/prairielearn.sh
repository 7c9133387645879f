#!/usr/bin/env bash
mkdir -p /grade/results
bash /autograder/source/grade.sh /grade/student \
  --format prairielearn --out /autograder/source/results.json
# Only now, when no program of the student runs any more.
cp --remove-destination /autograder/source/results.json /grade/results/results.json
