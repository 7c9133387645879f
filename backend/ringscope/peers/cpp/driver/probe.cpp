// Writes the events of probes into the file that RINGSCOPE_TRACE names; `tracing.py` reads it.
// The file is mapped into memory, so the events survive when the process is killed.
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

extern int ringscope_tick, ringscope_peer, ringscope_message;

namespace {
struct Event { int probe; double value; int tick, message; };
struct Trace { int peer, first_tick, end_tick, only_messages, capacity; long long count; Event events[1]; };

Trace *open_trace() {
  const char *path = getenv("RINGSCOPE_TRACE");
  const int file = path ? open(path, O_RDWR) : -1;
  void *memory = mmap(0, lseek(file, 0, SEEK_END), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) _exit(71);
  return (Trace *)memory;
}
}  // namespace

void ringscope_record(int probe, double value) {
  static Trace *trace = open_trace();
  if (ringscope_peer != trace->peer || (trace->only_messages && ringscope_message < 0)) return;
  if (ringscope_tick < trace->first_tick || ringscope_tick >= trace->end_tick) return;
  if (trace->count < trace->capacity) trace->events[trace->count] = {probe, value, ringscope_tick, ringscope_message};
  trace->count++;
}
