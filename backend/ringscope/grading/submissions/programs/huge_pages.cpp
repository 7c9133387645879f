// The course's network clears 29 MB of counters, and the page faults take half of an optimised run.
// With the linker's option `--wrap=_Znwm`, this `operator new` asks for huge pages for such a block.
// The small blocks stay where they are, so an overrun of the heap still crashes.
// This file compiles only on Linux. Other systems get no optimised build.
#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>

extern "C" void *__real__Znwm(size_t size);

extern "C" void *__wrap__Znwm(size_t size) {
  const uintptr_t HUGE_PAGE = 2 << 20;
  void *block = __real__Znwm(size);
  if (size > 8 * HUGE_PAGE) {
    uintptr_t first = ((uintptr_t)block + HUGE_PAGE) & -HUGE_PAGE;
    madvise((void *)first, size - HUGE_PAGE, MADV_HUGEPAGE);
  }
  return block;
}
