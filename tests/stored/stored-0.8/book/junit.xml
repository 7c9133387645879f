<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ringscope grade-program" tests="16" failures="9" errors="1">
  <testsuite name="first (mp2)" tests="15" failures="9" errors="0">
    <testcase classname="first (mp2)" name="create.1">
      <failure message="0/3: The program left no dbg.log (exit code 0), so there are no points.">The program left no dbg.log (exit code 0), so there are no points.
Rule: Points need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="delete.1">
      <failure message="0/3: The program left no dbg.log (exit code 0), so there are no points.">The program left no dbg.log (exit code 0), so there are no points.
Rule: Points need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="delete.2">
      <failure message="0/4: The program left no dbg.log (exit code 0), so there are no points.">The program left no dbg.log (exit code 0), so there are no points.
Rule: Points need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="read.1" />
    <testcase classname="first (mp2)" name="read.2" />
    <testcase classname="first (mp2)" name="read.3.1" />
    <testcase classname="first (mp2)" name="read.3.2" />
    <testcase classname="first (mp2)" name="read.4" />
    <testcase classname="first (mp2)" name="read.5" />
    <testcase classname="first (mp2)" name="update.1">
      <failure message="0/3: The program left no dbg.log (exit code 0), so there are no points.">The program left no dbg.log (exit code 0), so there are no points.
Rule: Points need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="update.2">
      <failure message="0/9: The program left no dbg.log (exit code 0), so there are no points.">The program left no dbg.log (exit code 0), so there are no points.
Rule: Points need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="update.3.1">
      <failure message="0/9: The program left no dbg.log (exit code 0), so there are no points.">The program left no dbg.log (exit code 0), so there are no points.
Rule: Points need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="update.3.2">
      <failure message="0/10: The program left no dbg.log (exit code 0), so there are no points.">The program left no dbg.log (exit code 0), so there are no points.
Rule: Points need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="update.4">
      <failure message="0/6: The program left no dbg.log (exit code 0), so there are no points.">The program left no dbg.log (exit code 0), so there are no points.
Rule: Points need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="update.5">
      <failure message="0/3: The program left no dbg.log (exit code 0), so there are no points.">The program left no dbg.log (exit code 0), so there are no points.
Rule: Points need a log.</failure>
    </testcase>
  </testsuite>
  <testsuite name="second (mp2)" tests="1" failures="0" errors="1">
    <testcase classname="second (mp2)" name="grading">
      <error message="make failed with exit code 2" />
    </testcase>
    <system-out>false
make: *** [Makefile:2: all] Error 1</system-out>
  </testsuite>
</testsuites>
