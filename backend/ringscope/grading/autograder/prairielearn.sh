#!/usr/bin/env bash
mkdir -p /grade/results
bash /autograder/source/grade.sh /grade/student \
  --format prairielearn --out /autograder/source/results.json
# Copy the results only now, after all of the student's programs have ended.
cp --remove-destination /autograder/source/results.json /grade/results/results.json
