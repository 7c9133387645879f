<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ringscope grade-program" tests="17" failures="1" errors="0">
  <testsuite name="submission (mp2)" tests="17" failures="1" errors="0">
    <testcase classname="submission (mp2)" name="create.1" />
    <testcase classname="submission (mp2)" name="delete.1" />
    <testcase classname="submission (mp2)" name="delete.2" />
    <testcase classname="submission (mp2)" name="read.1" />
    <testcase classname="submission (mp2)" name="read.2" />
    <testcase classname="submission (mp2)" name="read.3.1" />
    <testcase classname="submission (mp2)" name="read.3.2" />
    <testcase classname="submission (mp2)" name="read.4" />
    <testcase classname="submission (mp2)" name="read.5" />
    <testcase classname="submission (mp2)" name="update.1" />
    <testcase classname="submission (mp2)" name="update.2" />
    <testcase classname="submission (mp2)" name="update.3.1" />
    <testcase classname="submission (mp2)" name="update.3.2" />
    <testcase classname="submission (mp2)" name="update.4" />
    <testcase classname="submission (mp2)" name="update.5" />
    <testcase classname="submission (mp2)" name="hidden.secret">
      <failure message="0/6: Expected a success line of each replica that stored the key, once each; saw no such operation in the log. Expected one success of the coordinator for each, after a quorum of replicas; saw that for 0 of 0. Expected a fail line each of 3 different replicas and no success; saw no delete of the invalid key in the log. Expected exactly one fail line of the coordinator and no success; saw no delete of the invalid key in the log. Expected a log that reaches the end of the run; saw its last line at tick 0.">Expected a success line of each replica that stored the key, once each; saw no such operation in the log. Expected one success of the coordinator for each, after a quorum of replicas; saw that for 0 of 0. Expected a fail line each of 3 different replicas and no success; saw no delete of the invalid key in the log. Expected exactly one fail line of the coordinator and no success; saw no delete of the invalid key in the log. Expected a log that reaches the end of the run; saw its last line at tick 0.
Rule: The share of points in the strict rubric, rounded down.
Likely cause: The log is empty or missing: the program stopped before it logged anything, was not built, or wrote its log elsewhere.</failure>
    </testcase>
    <testcase classname="submission (mp2)" name="own.again" />
  </testsuite>
</testsuites>
