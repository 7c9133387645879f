// The parts of the driver that differ between Linux and macOS.
#include <signal.h>
#include <stdint.h>
#include <stdio.h>

// REPLACE defines `our_NAME`, which the linker uses instead of the library function NAME. It needs
// a different name in C++, because the library's declarations differ between systems.
#define QUOTED(text) #text
#define SYMBOL(prefix, name) QUOTED(prefix) #name
#define REPLACE(type, name, parameters)                                             \
  extern "C" type our_##name parameters __asm__(SYMBOL(__USER_LABEL_PREFIX__, name)); \
  type our_##name parameters

#ifdef __APPLE__
#include <crt_externs.h>
#include <mach-o/ldsyms.h>
#include <spawn.h>
#include <sys/ucontext.h>

// If a jump out of a handler does not restore the signal state, macOS stops using the signal stack.
const int SAVES_SIGNALS = 1;
const long MAXRSS_OF_MEGABYTE = 1 << 20;

#define REPLACE_FAILED_ASSERTION(text) \
  REPLACE(void, __assert_rtn, (const char *, const char *, int, const char *text))

// Returns the offset of an address in the executable, or 0 if it is in a library.
inline uint32_t offset_in_program(void *address) {
  uintptr_t offset = (char *)address - (char *)&_mh_execute_header;
  return offset < 1 << 28 ? offset : 0;
}

// Writes the return addresses up to the frame `top` into `frames`, and returns their count. It uses
// the stack of a signal's `context` if there is one, and otherwise the current stack.
inline int stack_of(void *context, char *top, void **frames, int room) {
  void **frame = (void **)__builtin_frame_address(0);
  int depth = 0;
  if (context) {
    auto &registers = ((ucontext_t *)context)->uc_mcontext->__ss;
#ifdef __arm64__
    frames[depth++] = (void *)registers.__pc, frame = (void **)registers.__fp;
#else
    frames[depth++] = (void *)registers.__rip, frame = (void **)registers.__rbp;
#endif
  }
  for (; depth < room && (char *)frame < top && top - (char *)frame < 1 << 24; frame = (void **)*frame)
    frames[depth++] = frame[1];
  return depth;
}

// Returns the index of the frame that a signal has interrupted.
inline int interrupted_in(void **, int) { return 0; }

template <void (*print)(const char *, size_t)> FILE *file_that_calls() {
  return funopen(0, 0, [](void *, const char *text, int size) { return print(text, size), size; }, 0, 0);
}

// Restarts the program without address randomisation. Returns only if that has already happened, or
// if the system refuses.
inline void restart_with_fixed_addresses(char **arguments) {
  const short DISABLE_ASLR = 0x100; // Debuggers use the same flag.
  if (getenv("RINGSCOPE_RESTARTED")) return;
  setenv("RINGSCOPE_RESTARTED", "1", 1);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETEXEC | DISABLE_ASLR);
  posix_spawn(0, arguments[0], 0, &attributes, arguments, *_NSGetEnviron());
}

#else
#include <execinfo.h>
#include <sys/personality.h>

const int SAVES_SIGNALS = 0; // This saves a system call for each call of the student's code.
const long MAXRSS_OF_MEGABYTE = 1 << 10;

#define REPLACE_FAILED_ASSERTION(text) \
  REPLACE(void, __assert_fail, (const char *text, const char *, unsigned, const char *))

extern "C" char etext; // The end of the code. The program is linked with -no-pie.

inline uint32_t offset_in_program(void *address) {
  // ARM stores a signature in the other bits.
  uintptr_t plain = (uintptr_t)address & 0xffffffffffff;
  return plain < (uintptr_t)&etext ? plain : 0;
}

// The C library has no frame pointers, but its unwinder passes through signals.
inline int stack_of(void *, char *, void **frames, int room) { return backtrace(frames, room); }

// The first frames belong to the handler, followed by one system frame that returns from the
// signal.
inline int interrupted_in(void **frames, int depth) {
  int handlers = 0;
  while (handlers < depth && offset_in_program(frames[handlers])) handlers++;
  return handlers + 1;
}

template <void (*print)(const char *, size_t)> FILE *file_that_calls() {
  cookie_io_functions_t functions = {};
  functions.write = [](void *, const char *text, size_t size) { return print(text, size), (ssize_t)size; };
  return fopencookie(0, "w", functions);
}

inline void restart_with_fixed_addresses(char **arguments) {
  // In a sandbox of root, the kernel may clear the flag at each start, so we restart only once.
  if (getenv("RINGSCOPE_RESTARTED")) return;
  setenv("RINGSCOPE_RESTARTED", "1", 1);
  int old = personality(0xffffffff);
  if (!(old & ADDR_NO_RANDOMIZE) && personality(old | ADDR_NO_RANDOMIZE) != -1)
    execv(arguments[0], arguments);
}
#endif
