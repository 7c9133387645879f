// This file is linked with the course's `Application`, which seeds its generator from `time`. The
// clocks start at a value derived from RINGSCOPE_SEED, and do not depend on real time. So the same
// seed gives the same run, however busy the machine is.
//
// With RINGSCOPE_REAL_TIME, only the start of `time` depends on the seed.
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include <chrono>
#include <random>

#include "system.h"

static time_t first_second() {
  static const char *seed = getenv("RINGSCOPE_SEED");
  static const time_t second = 1400000000 + (seed ? strtoull(seed, 0, 10) % 100000000 : 0);
  return second;
}

// Pointers can decide a run, for example as a seed or in a value that was never set. So with
// RINGSCOPE_FIXED_ADDRESSES, the program restarts before any of the student's code has run.
__attribute__((constructor(101))) static void fix_addresses(int, char **arguments, char **variables) {
  if (!getenv("RINGSCOPE_FIXED_ADDRESSES")) return;
  // The stack begins below the variables, and they contain paths. Padding gives them a fixed size.
  char padding[16384] = {};
  size_t used = 0;
  for (; *variables; variables++) used += strlen(*variables) + 1 + sizeof *variables;
  memset(padding, '.', sizeof padding - 1 - used % sizeof padding);
  unsetenv("RINGSCOPE_FIXED_ADDRESSES");
  setenv("RINGSCOPE_PADDING", padding, 1);
  memset(padding, 0, sizeof padding);
  restart_with_fixed_addresses(arguments);
}

#ifdef __linux__
// Linux has no process id this large, so a signal to it can never reach another process.
static pid_t seeded_pid() { return (1 << 22) + first_second() % 1000000; }
REPLACE(pid_t, getpid, ()) { return seeded_pid(); }
REPLACE(int, kill, (pid_t pid, int number)) {
  return syscall(SYS_kill, pid == seeded_pid() ? syscall(SYS_getpid) : pid, number);
}
#endif

#ifdef RINGSCOPE_REAL_TIME
static time_t read_second() {
  static const auto start = std::chrono::steady_clock::now();
  return first_second() + (std::chrono::steady_clock::now() - start) / std::chrono::seconds(1);
}
#else
static const int64_t MILLION = 1000000;
static int64_t elapsed_microseconds;

// Each reading takes a microsecond, so that a loop that waits for the clock ends.
static std::chrono::microseconds read_clock() {
  // Code that takes its seed from the fraction of a second must get different seeds too.
  return std::chrono::microseconds(first_second() * MILLION + first_second() % 1000 + ++elapsed_microseconds);
}
static time_t read_second() { return read_clock().count() / MILLION; }

REPLACE(int, gettimeofday, (timeval *to, void *)) {
  int64_t now = read_clock().count();
  to->tv_sec = now / MILLION, to->tv_usec = now % MILLION;
  return 0;
}
REPLACE(int, clock_gettime, (int, timespec *to)) {
  int64_t now = read_clock().count();
  to->tv_sec = now / MILLION, to->tv_nsec = now % MILLION * 1000;
  return 0;
}
REPLACE(clock_t, clock, ()) { return read_clock().count() - first_second() * MILLION; }
auto std::chrono::system_clock::now() noexcept -> time_point { return time_point(read_clock()); }
auto std::chrono::steady_clock::now() noexcept -> time_point { return time_point(read_clock()); }

REPLACE(unsigned, sleep, (unsigned seconds)) { return elapsed_microseconds += seconds * MILLION, 0; }
REPLACE(int, usleep, (unsigned microseconds)) { return elapsed_microseconds += microseconds, 0; }
REPLACE(int, nanosleep, (const timespec *span, timespec *)) {
  return elapsed_microseconds += span->tv_sec * MILLION + span->tv_nsec / 1000, 0;
}

#ifdef __GLIBCXX__
unsigned std::random_device::_M_getval() {
#else
unsigned std::random_device::operator()() {
#endif
  // As a static variable, its 5 kB would move the end of the program's data. That can hide a crash
  // which an overrun of a static buffer causes in the course.
  static std::mt19937 *generator = new std::mt19937(first_second());
  return (*generator)();
}
#endif

REPLACE(time_t, time, (time_t *to)) {
  time_t second = read_second();
  return to ? *to = second : second;
}
