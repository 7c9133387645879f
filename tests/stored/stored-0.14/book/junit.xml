<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ringscope grade-program" tests="31" failures="25" errors="0" verdict="failed">
  <!-- Assignment: MP2 (90 points). Students submit C++ programs or Python nodes. Skeleton: none. Tests: official. Edition: 2023. The last attempt counts (the best one, if their order is not known). Warning: there is no skeleton, so students who submit C++ control the driver (Application.cpp) and the Makefile. An edited driver can earn full marks. To prevent this, grade with your starter code as the skeleton (- -skeleton), or accept only Python nodes (- -language python). -->
  <testsuite name="first (mp2)" tests="15" failures="9" errors="0">
    <testcase classname="first (mp2)" name="create.1">
      <failure message="0/3: The program did not write dbg.log (exit code 0), so this check earns no points.">The program did not write dbg.log (exit code 0), so this check earns no points.
Rule: To earn points, you need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="delete.1">
      <failure message="0/3: The program did not write dbg.log (exit code 0), so this check earns no points.">The program did not write dbg.log (exit code 0), so this check earns no points.
Rule: To earn points, you need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="delete.2">
      <failure message="0/4: The program did not write dbg.log (exit code 0), so this check earns no points.">The program did not write dbg.log (exit code 0), so this check earns no points.
Rule: To earn points, you need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="read.1" />
    <testcase classname="first (mp2)" name="read.2" />
    <testcase classname="first (mp2)" name="read.3.1" />
    <testcase classname="first (mp2)" name="read.3.2" />
    <testcase classname="first (mp2)" name="read.4" />
    <testcase classname="first (mp2)" name="read.5" />
    <testcase classname="first (mp2)" name="update.1">
      <failure message="0/3: The program did not write dbg.log (exit code 0), so this check earns no points.">The program did not write dbg.log (exit code 0), so this check earns no points.
Rule: To earn points, you need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="update.2">
      <failure message="0/9: The program did not write dbg.log (exit code 0), so this check earns no points.">The program did not write dbg.log (exit code 0), so this check earns no points.
Rule: To earn points, you need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="update.3.1">
      <failure message="0/9: The program did not write dbg.log (exit code 0), so this check earns no points.">The program did not write dbg.log (exit code 0), so this check earns no points.
Rule: To earn points, you need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="update.3.2">
      <failure message="0/10: The program did not write dbg.log (exit code 0), so this check earns no points.">The program did not write dbg.log (exit code 0), so this check earns no points.
Rule: To earn points, you need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="update.4">
      <failure message="0/6: The program did not write dbg.log (exit code 0), so this check earns no points.">The program did not write dbg.log (exit code 0), so this check earns no points.
Rule: To earn points, you need a log.</failure>
    </testcase>
    <testcase classname="first (mp2)" name="update.5">
      <failure message="0/3: The program did not write dbg.log (exit code 0), so this check earns no points.">The program did not write dbg.log (exit code 0), so this check earns no points.
Rule: To earn points, you need a log.</failure>
    </testcase>
  </testsuite>
  <testsuite name="second (mp2)" tests="16" failures="16" errors="0">
    <testcase classname="second (mp2)" name="create.1">
      <failure message="0/3: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="delete.1">
      <failure message="0/3: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="delete.2">
      <failure message="0/4: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="read.1">
      <failure message="0/3: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="read.2">
      <failure message="0/9: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="read.3.1">
      <failure message="0/9: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="read.3.2">
      <failure message="0/10: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="read.4">
      <failure message="0/6: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="read.5">
      <failure message="0/3: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="update.1">
      <failure message="0/3: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="update.2">
      <failure message="0/9: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="update.3.1">
      <failure message="0/9: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="update.3.2">
      <failure message="0/10: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="update.4">
      <failure message="0/6: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="update.5">
      <failure message="0/3: The program was not built, so this check earns no points.">The program was not built, so this check earns no points.
Rule: To earn points, you need a program.
Why: make failed with exit code 2</failure>
    </testcase>
    <testcase classname="second (mp2)" name="correction">
      <failure message="Corrected by staff from 0 to 15 of 90 points: Showed it in the office hour.">Corrected by staff from 0 to 15 of 90 points: Showed it in the office hour.</failure>
    </testcase>
    <system-out>Corrected by staff from 0 to 15 of 90 points: Showed it in the office hour.
false
make: *** [Makefile:2: all] Error 1
make failed with exit code 2</system-out>
  </testsuite>
</testsuites>
