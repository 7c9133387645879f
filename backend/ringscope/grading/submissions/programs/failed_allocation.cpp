// This library is preloaded into a program that has crashed, to find out whether the sandbox's
// limit on memory is the cause. It ends the program as soon as an allocation fails that an ordinary
// machine would grant. A larger size comes from a bug, so the program then goes on to its crash.
#include <stdlib.h>
#include <unistd.h>

#ifdef __GLIBC__
static const double LARGEST_GRANTED_BYTES = 4.0 * (1 << 30);

static void *checked(void *memory, double bytes) {
  if (!memory && 0 < bytes && bytes <= LARGEST_GRANTED_BYTES) _exit(RINGSCOPE_EXIT_CODE);
  return memory;
}

extern "C" {
void *__libc_malloc(size_t), *__libc_calloc(size_t, size_t), *__libc_realloc(void *, size_t);

void *malloc(size_t size) noexcept { return checked(__libc_malloc(size), size); }
void *realloc(void *old, size_t size) noexcept { return checked(__libc_realloc(old, size), size); }
void *calloc(size_t count, size_t size) noexcept {
  return checked(__libc_calloc(count, size), double(count) * size);
}
}
#endif
