// This file is linked with a student's own `Application`, which seeds its generator from `time`. It
// makes `time` start at a value derived from RINGSCOPE_SEED, so a run with a new seed does not have
// to wait for the next real second.
#include <stdlib.h>
#include <time.h>

#include "system.h"

REPLACE(time_t, time, (time_t *to)) {
  timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  static const timespec start = now;
  static const char *seed = getenv("RINGSCOPE_SEED");
  time_t seconds = 1400000000 + (seed ? strtoull(seed, 0, 10) % 100000000 : 0);
  seconds += now.tv_sec - start.tv_sec - (now.tv_nsec < start.tv_nsec);
  return to ? *to = seconds : seconds;
}
