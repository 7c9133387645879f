// Follows `sanitizer_hooks.cpp` if the program is checked for errors that do not crash it.
//
// The sanitizer reports one error for each machine instruction, and all calls of `memcpy` share
// one. So a harmless copy in the first tick would hide every later use of a freed string. This
// `memcpy` reports one error for each call stack, in the sanitizer's format.
#ifdef __GLIBC__
#include <execinfo.h>

extern "C" {
void *__asan_memcpy(void *target, const void *source, size_t size);
void *__asan_region_is_poisoned(void *start, size_t size);
void __asan_describe_address(void *address);
void __asan_get_shadow_mapping(size_t *scale, size_t *offset);
void __sanitizer_print_stack_trace();
}

const int MAX_STACKS = 100, HASHED_FRAMES = 10;

static bool is_new_stack() {
  static size_t known[MAX_STACKS];
  static int count;
  void *frames[HASHED_FRAMES];
  size_t hash = 0;
  for (int i = backtrace(frames, HASHED_FRAMES); i--;) hash = 31 * hash + (size_t)frames[i];
  for (int i = 0; i < count; i++)
    if (known[i] == hash) return false;
  if (count == MAX_STACKS) return false;
  known[count++] = hash;
  return true;
}

// Returns the sanitizer's name for an access to `address`, from the byte that marks it as invalid.
__attribute__((no_sanitize_address)) static const char *name_error(void *address) {
  size_t scale, offset;
  __asan_get_shadow_mapping(&scale, &offset);
  const unsigned char mark = *(unsigned char *)(((size_t)address >> scale) + offset);
  if (mark == 0xfd) return "heap-use-after-free";
  if (mark == 0xf5 || mark == 0xf8) return "stack-use-after-scope";
  return "heap-buffer-overflow";  // An overflow on the stack gets the same advice.
}

static void check_access(const char *access, const void *start, size_t size) {
  static bool is_reporting;  // The functions below may copy memory, too.
  void *address = is_reporting ? 0 : __asan_region_is_poisoned((void *)start, size);
  if (!address) return;
  is_reporting = true;
  if (is_new_stack()) {
    char heading[100];
    snprintf(heading, sizeof heading, "ERROR: AddressSanitizer: %s\n%s of size %zu", name_error(address), access, size);
    __sanitizer_report_error_summary(heading);
    __sanitizer_print_stack_trace();
    __asan_describe_address(address);
    extend_report("");
  }
  is_reporting = false;
}

extern "C" __attribute__((weak)) void *memcpy(void *target, const void *source, size_t size) throw() {
  check_access("READ", source, size);
  check_access("WRITE", target, size);
  return __asan_memcpy(target, source, size);
}
#endif
