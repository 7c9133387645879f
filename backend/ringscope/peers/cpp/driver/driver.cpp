// The driver runs all peers of a run in one process, because students share pointers and globals
// between peers. It reads a list of calls from a pipe, makes them, and replies with records of what
// happened. `wire.py` describes both formats.
#include <cxxabi.h>
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <exception>
#include <iostream>
#include <typeinfo>

#include "seam.h"
#include "system.h"

using namespace ringscope;

// These variables are for breakpoint conditions. They hold the current tick, the current peer, and
// the inbox index of the message being handled (or -1).
int ringscope_tick, ringscope_peer, ringscope_message;

namespace {
enum Record { CALL, SENT, REFUSED, TEXT, MEMBER, RESULT, STORED, LISTED, JOINED, PRINTED, ANSWER, CRASHED, VARIABLES, RING, STOPPED };
enum Option { IS_LOSSY = 1, TELLS_ALL = 2, TELLS_LISTS = 4, TELLS_PRINTS = 8, WITHOUT_MP1 = 16, HAS_FINE_CLOCK = 32, TELLS_VARIABLES = 64 };
enum Limit { NETWORK_FULL, LOG_FULL, NO_TIME, NO_MEMORY };
// The limits of the course's network: bytes per message, and messages in flight.
const int MAX_PAYLOAD = 3983, MAX_SENT = 30000;
const size_t ROOM = 1 << 28; // The buffer size in bytes for a request, and for a reply.
// The memory limits in bytes, including our buffers. A group of the course's size gets the same
// gigabyte that `grade-program` allows.
const rlim_t MAX_MEMORY = 3ull << 30, COURSE_MEMORY = 3 * ROOM + ROOM / 8 + (1 << 30);
// A call counts as an endless loop after 100 alarms, which is half a second of processor time.
const int ALARM_MICROSECONDS = 5000, ALARMS = 100, SAMPLES = 80, FRAMES = 48;
// All peers share a budget of processor time, in microseconds. Each turn and each message adds
// several times what most solutions need. The maximum is a little more than two endless loops use.
const int64_t MAX_CREDIT = 1100000, CREDIT_OF_TURN = 100, CREDIT_OF_MESSAGE = 5;
// One request may log slightly more than `runaway.py` allows over many ticks, in the same units.
const int64_t MAX_LOGGED = 61000, LINE_BYTES = 200;
// The maximum printed bytes to report for a run. This is more than the dashboard keeps.
const int64_t MAX_PRINTED = 6000000;
// Larger tables are compared after each call only, and not after each message.
const size_t SMALL_TABLE = 300;

struct Bytes { const char *data; int size; };
struct Arrival { Bytes payload; void *buffer; };
struct Inbox { Arrival *first; int count, taken; };
struct Slot {
  Peer *peer;
  bool is_running, has_joined;
  uint64_t chance;
  Inbox inboxes[2];
  Table *told_table;
  std::vector<long> *told_list;
  uint64_t told_variables, told_ring; // Hashes of the values that were last reported.
};
struct Mark { char *end; int records; bool is_told; }; // A position in the reply.
struct Stack { uint32_t frames[FRAMES]; int depth; };

// None of our buffers is on the heap, which the student's code may damage.
char *in, *at, *out, *end, reason[400], printed[1 << 14], signal_stack[1 << 17];
Arrival *arrivals, *next_arrival;
Slot *slots;
Stack samples[SAMPLES];
int records, now, peers, options, sent, printed_size, sample_count, patience = ALARMS;
// A patient run gives each call ten times as long, and ends at the first endless loop.
bool is_scrambled, is_under_tool, is_patient;
// The state of the run's limits. `wire.py` explains `scale`. `slow_samples` holds the last stack
// samples before the time budget runs out.
int64_t scale, logged, printed_in_all, credit = INT64_MAX;
Stack slow_samples[SAMPLES];
int slow_count, parent;
bool is_stopped, lacks_memory;
// In a debugger, the run is replayed from the file `tape`. Output is shown from tick `shown_from`.
bool is_replay;
int shown_from;
// Under valgrind, we keep the original messages. Passing them through a pipe would lose track of
// which bytes are uninitialised.
std::vector<std::string> originals;
sigjmp_buf escape;

// The current call, or the part of it that handles one message.
struct {
  int number, peer, handled;
  Step step;
  Mark start;
  int sent_before;
  int64_t logged_before;
  char *frame;
  bool is_told, is_seeded;
  uint64_t chance;
  volatile bool is_running;
  volatile int alarms;
} call;

// Reads a number from the environment variable `name`, or else from the file `name` (in a replay).
// Returns 0 if neither exists.
uint64_t setting(const char *name) {
  if (const char *given = getenv(name)) return strtoull(given, 0, 10);
  char text[32] = {};
  int file = open(name, O_RDONLY);
  bool is_there = file >= 0 && read(file, text, sizeof text - 1) > 0;
  if (file >= 0) close(file);
  return is_there ? strtoull(text, 0, 10) : 0;
}

// --- MessagePack

void put(uint64_t number, int size) { while (size--) *end++ = number >> 8 * size; }
void put_number(int64_t n) {
  if (0 <= n && n < 128) *end++ = n;
  else *end++ = '\xd3', put(n, 8);
}
void put_bytes(const void *data, size_t size) {
  *end++ = '\xc6', put(size, 4), memcpy(end, data, size), end += size;
}
void put_text(const std::string &text) { put_bytes(text.data(), std::min<size_t>(text.size(), 30000)); }
void put_array(size_t size) { *end++ = '\xdd', put(size, 4); }
void put_stack(const Stack &stack) { put_bytes(stack.frames, stack.depth * sizeof(uint32_t)); }

uint64_t take(int size) {
  uint64_t number = 0;
  while (size--) number = number << 8 | (uint8_t)*at++;
  return number;
}
int take_number() {
  int head = take(1);
  if (head < 0x80 || head >= 0xe0) return (int8_t)head;
  if (head < 0xd0) return take(1 << (head - 0xcc));
  return head == 0xd0 ? (int8_t)take(1) : head == 0xd1 ? (int16_t)take(2) : (int32_t)take(4);
}
int take_array() {
  int head = take(1);
  return head < 0xa0 ? head - 0x90 : take(2 << (head - 0xdc));
}
Bytes take_bytes() {
  int size = take(1 << (take(1) - 0xc4));
  at += size;
  return {at - size, size};
}

// --- records

// While records are being written, this marks the end of the last complete one. The student's stack
// may overflow in the middle of a record, and the reply is then cut back to this mark.
Mark whole;
struct Writing {
  Writing() { whole = {end, records, call.is_told}, std::atomic_signal_fence(std::memory_order_seq_cst); }
  ~Writing() { std::atomic_signal_fence(std::memory_order_seq_cst), whole.end = 0; }
};

// Writes the CALL record, once. A call is reported only when something happens in it.
void tell() {
  if (call.is_told) return;
  call.is_told = true, records++;
  *end++ = '\x93', put_number(CALL), put_number(call.number), put_number(call.handled);
}
void record(Record kind, int fields) { tell(), records++, *end++ = 0x91 + fields, put_number(kind); }
void record(Record kind, const std::vector<long> &numbers) {
  record(kind, 1), put_array(numbers.size());
  for (long number : numbers) put_number(number);
}
// Messages and log lines beyond a limit are dropped until the call ends, and then the run stops.
bool is_full() { return (size_t)(end - out) > ROOM / 2; }
bool is_log_full() { return is_full() || (scale && logged > MAX_LOGGED * scale); }
bool may_log(size_t bytes = 0) { return !is_log_full() && (logged += 1 + bytes / LINE_BYTES); }

// Returns the current call stack. The student's code is not optimised, so it has frame pointers.
Stack callers(void *frame) {
  Stack stack;
  stack.depth = 0;
  for (char **link = (char **)frame; (char *)link < call.frame && stack.depth < FRAMES;) {
    if (uint32_t offset = offset_in_program(link[1])) stack.frames[stack.depth++] = offset;
    if ((char **)link[0] <= link) break;
    link = (char **)link[0];
  }
  return stack;
}
void put_callers() { put_stack(callers(__builtin_frame_address(0))); }

void tell_table(const Table &held, Table &told) {
  if (held == told) return;
  for (auto entry = told.begin(); entry != told.end();) {
    if (held.count(entry->first)) ++entry;
    else record(STORED, 1), put_text(entry->first), entry = told.erase(entry);
  }
  for (auto &entry : held) {
    auto old = told.find(entry.first);
    if (old != told.end() && old->second == entry.second) continue;
    told[entry.first] = entry.second;
    record(STORED, 2), put_text(entry.first), put_text(entry.second);
  }
}

void tell_prints() {
  if (printed_size && options & TELLS_PRINTS && (printed_in_all += printed_size) <= MAX_PRINTED)
    record(PRINTED, 1), put_bytes(printed, printed_size);
  printed_size = 0;
}

void tell_numbers(Record kind, int (*read)(Peer *, long *, int), uint64_t &told) {
  static long numbers[2 + 3 * 100];
  const int count = read(slots[call.peer].peer, numbers, sizeof numbers / sizeof *numbers);
  uint64_t hash = count + 1;
  for (int i = 0; i < count; i++) hash = (hash ^ numbers[i]) * 0x9e3779b97f4a7c15, hash ^= hash >> 29;
  if (hash == told) return;
  told = hash, record(kind, 1), put_array(count);
  for (int i = 0; i < count; i++) put_number(numbers[i]);
}

// A watched run must behave exactly like the graded one. So this function does not use the heap,
// and it skips the part of the stack where the student's uninitialised variables will be.
__attribute__((noinline)) void tell_variables(bool is_due) {
  char gap[1 << 15];
  __asm__ volatile("" : : "r"(gap) : "memory");
  if (!is_due || call.step == Step::receiveMp1 || call.step == Step::receiveMp2) return;
  tell_numbers(VARIABLES, variables, slots[call.peer].told_variables);
  tell_numbers(RING, ring, slots[call.peer].told_ring);
}

// Reports what has changed in the current peer. `is_last` means that the call has returned.
void tell_changes(bool is_last) {
  Slot &slot = slots[call.peer];
  Writing writing;
  tell_prints();
  tell_variables(options & TELLS_VARIABLES && (is_last || options & TELLS_ALL));
  if (call.step == Step::nodeStart || call.step == Step::nodeLoop) {
    if (!slot.has_joined && is_in_group(slot.peer)) slot.has_joined = true, record(JOINED, 0);
    if (options & TELLS_LISTS && member_list(slot.peer) != *slot.told_list)
      record(LISTED, *slot.told_list = member_list(slot.peer));
  } else if (call.step != Step::receiveMp1 && call.step != Step::receiveMp2) {
    Table *held = table(slot.peer);
    if (held && (is_last || held->size() <= SMALL_TABLE)) tell_table(*held, *slot.told_table);
  }
}

void begin_part(int handled) {
  call.handled = ringscope_message = handled, call.is_told = false, call.start = {end, records, false};
  call.alarms = sample_count = 0, call.sent_before = sent, call.logged_before = logged;
}

// --- crashes

// Returns the growth of peak memory since the first call. The system's count starts with the memory
// of the parent process, so that amount is subtracted.
long megabytes_taken() {
  rusage usage;
  getrusage(RUSAGE_SELF, &usage);
  static const long first = usage.ru_maxrss;
  return (usage.ru_maxrss - first) / MAXRSS_OF_MEGABYTE;
}

// Returns whether memory is really short. If not, a failed allocation had an absurd size, which
// counts as an ordinary crash.
bool has_little_memory() {
  const size_t size = 600 << 20;
  void *memory = mmap(0, size, PROT_NONE, MAP_PRIVATE | MAP_ANON | MAP_NORESERVE, -1, 0);
  return memory == MAP_FAILED || munmap(memory, size);
}

// Stores the current stack. With `is_alarm`, 1 is added to the interrupted address, so that it can
// be looked up in the same way as return addresses.
void sample(void *context, Stack &stack, bool is_alarm = false) {
  void *frames[FRAMES];
  stack.depth = 0;
  const int depth = stack_of(context, call.frame, frames, FRAMES);
  for (int i = 0, interrupted = is_alarm ? interrupted_in(frames, depth) : -1; i < depth; i++)
    if (uint32_t offset = offset_in_program(frames[i])) stack.frames[stack.depth++] = offset + (i == interrupted);
}

// Aborts the current call and stops its peer. An empty `why` means that the call took too long.
[[noreturn]] void crash(const char *why, void *context = 0) {
  if (!call.is_running) _exit(70);
  if (is_replay && !context) raise(SIGTRAP); // After a signal, the debugger has already stopped.
  call.is_running = false, lacks_memory = scale && *why && errno == ENOMEM && has_little_memory();
  if (why != reason) snprintf(reason, sizeof reason, "%s", why);
  if (*why) sample_count = 1, sample(context, samples[0]);
  siglongjmp(escape, 1);
}

void tell_stop(Limit limit, const Stack *stacks = 0, int count = 0) {
  is_stopped = true;
  record(STOPPED, 3), put_number(limit), put_number(megabytes_taken()), put_array(count);
  for (int i = 0; i < count; i++) put_stack(stacks[i]);
}

void tell_crash() {
  slots[call.peer].is_running = false;
  if (is_patient && !*reason) is_stopped = true;
  if (scale && !*reason) sent = call.sent_before, logged = call.logged_before;
  // Discard the output of an endless loop, because its length differs from run to run.
  if (!*reason) whole = call.start, printed_size = 0;
  if (whole.end) end = whole.end, records = whole.records, call.is_told = whole.is_told, whole.end = 0;
  if (lacks_memory) return tell_stop(NO_MEMORY, samples, sample_count);
  if (credit < 0) return tell_stop(NO_TIME, slow_samples, std::min(slow_count, SAMPLES));
  tell_prints();
  record(CRASHED, 2), put_bytes(reason, strlen(reason)), put_array(sample_count);
  for (int i = 0; i < sample_count; i++) put_stack(samples[i]);
}

// Removes the working folder and exits. This is called when Ringscope has died and cannot clean up.
[[noreturn]] void leave() {
  static char folder[4096];
  if (!is_replay && !unlink("course.conf") && getcwd(folder, sizeof folder)) rmdir(folder);
  _exit(0);
}

void on_signal(int signal, siginfo_t *, void *context) {
  if (signal == SIGPROF) {
    if (!call.is_running) return;
    if (!is_replay && getppid() != parent) leave();
    if (scale && !is_replay && !is_under_tool) {
      if (credit <= SAMPLES * ALARM_MICROSECONDS) sample(context, slow_samples[slow_count++ % SAMPLES], true);
      if ((credit -= ALARM_MICROSECONDS) < 0) crash("");
    }
    int left = patience - (call.alarms = call.alarms + 1);
    if (left <= 0) crash("");
    if (left <= SAMPLES) sample(context, samples[sample_count++], true);
    return;
  }
  crash(signal == SIGFPE    ? "divides by zero, with / or %"
        : signal == SIGABRT ? "aborts, probably because memory is damaged or freed twice"
        : signal == SIGSEGV || signal == SIGBUS ? "uses an invalid pointer, index or iterator"
                            : "belongs to a function that ends without returning its value",
        context);
}

void on_terminate() {
  std::type_info *type = abi::__cxa_current_exception_type();
  if (!type) crash("calls std::terminate");
  const char *name = abi::__cxa_demangle(type->name(), 0, 0, 0);
  try {
    throw;
  } catch (std::exception &error) {
    snprintf(reason, sizeof reason, "throws %s (%s), which nothing catches", name, error.what());
  } catch (...) {
    snprintf(reason, sizeof reason, "throws %s, which nothing catches", name);
  }
  crash(reason);
}

// --- calls

// Fills the stack that the next call will use, so that uninitialised variables have other values.
__attribute__((noinline)) void scramble_stack() {
  char unused[1 << 14];
  memset(unused, setting("RINGSCOPE_JUNK"), sizeof unused);
  __asm__ volatile("" : : "r"(unused) : "memory");
}

void construct(Slot &slot, bool keeps_table) {
  Table *disk = slot.told_table;
  slot = Slot();
  slot.chance = setting("RINGSCOPE_SEED") * 1000003 + call.peer * 7919ull + ((uint64_t)now << 40);
  slot.told_table = new Table, slot.told_list = new std::vector<long>;
  slot.peer = new_peer(call.peer, !(options & WITHOUT_MP1)), slot.is_running = true;
  if (keeps_table && disk && table(slot.peer)) *table(slot.peer) = *disk;
}

// Makes the next call of the request.
__attribute__((noinline)) void make_call(int number) {
  take_array();
  call.number = number, call.step = Step(take_number()), call.peer = ringscope_peer = take_number();
  const int clock = take_number(), count = take_array();
  Arrival *const given = next_arrival;
  for (int i = 0; i < count; i++) *next_arrival++ = {take_bytes(), 0};
  Slot &slot = slots[call.peer];
  if (is_stopped || (!slot.is_running && call.step != Step::construct)) return;
  const bool is_turn = call.step == Step::nodeLoop || call.step == Step::checkMessages;
  if (scale) credit += scale * (is_turn * CREDIT_OF_TURN + count * CREDIT_OF_MESSAGE), errno = 0;
  call.frame = (char *)__builtin_frame_address(0), call.is_seeded = false;
  begin_part(-1);
  if (sigsetjmp(escape, SAVES_SIGNALS)) return tell_crash();
  if (is_scrambled) scramble_stack();
  call.is_running = true;
  set_world(clock, peers, options & IS_LOSSY);
  if (call.step == Step::construct) construct(slot, count > 0);
  if (call.step == Step::receiveMp1 || call.step == Step::receiveMp2)
    slot.inboxes[call.step == Step::receiveMp2] = {given, count, 0};
  if (call.step == Step::takeMembers) take_members(slot.peer, given->payload.data, given->payload.size / 4);
  auto text = [&](int i) { return i < count ? given[i].payload.data : ""; };
  std::vector<long> answer = run(slot.peer, call.step, text(0), text(1));
  if (!answer.empty()) record(ANSWER, answer);
  if (call.step == Step::crash || call.step == Step::finishUpThisNode) tell_prints(), slot.is_running = false;
  else tell_changes(true);
  call.is_running = false;
  if (scale && (sent > MAX_SENT || is_log_full())) tell_stop(sent > MAX_SENT ? NETWORK_FULL : LOG_FULL);
}

void limit_memory(rlim_t bytes) {
  rlimit memory = {bytes, bytes};
  if (!is_under_tool) setrlimit(RLIMIT_AS, &memory);
}

void answer_request() {
  take_array();
  now = ringscope_tick = take_number(), peers = take_number(), options = take_number();
  if ((scale = take_number()) && credit == INT64_MAX) limit_memory(scale == 1 ? COURSE_MEMORY : MAX_MEMORY);
  if (scale) credit = std::min(credit, MAX_CREDIT * scale);
  next_arrival = arrivals, logged = sent = records = 0, end = out + 9;
  for (int peer = 1; peer <= peers; peer++) slots[peer].inboxes[0] = slots[peer].inboxes[1] = Inbox();
  for (int number = 0, count = take_array(); number < count; number++) make_call(number);
}

template <class Move> void transfer(Move move, int pipe, char *data, size_t size) {
  for (ssize_t moved; size; data += moved, size -= moved)
    if ((moved = move(pipe, data, size)) <= 0) leave();
}

char *reserve(size_t size) {
  void *memory = mmap(0, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANON | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED) _exit(71);
  return (char *)memory;
}

// Returns the peer id of an address. The course compares addresses as C strings, so the port is
// ignored.
int id_of(const char *address) {
  int id = 0;
  memcpy(&id, address, strnlen(address, 4));
  return id;
}

// --- output

void print(const char *text, size_t size) {
  if (is_replay && now >= shown_from && write(1, text, size) < 0) return;
  size = std::min(size, sizeof printed - printed_size);
  memcpy(printed + printed_size, text, size), printed_size += size;
}

struct Printer : std::streambuf {
  std::streamsize xsputn(const char *text, std::streamsize size) { return print(text, size), size; }
  int overflow(int given) {
    char letter = given;
    return given == EOF ? 0 : (print(&letter, 1), given);
  }
};
}  // namespace

// --- what the student's code calls

void ringscope_taking(const void *buffer) {
  if (!call.is_running || (call.step != Step::nodeLoop && call.step != Step::checkMessages)) return;
  Inbox &inbox = slots[call.peer].inboxes[call.step == Step::checkMessages];
  if (call.handled >= 0 && inbox.first[call.handled].buffer == buffer) return;
  int found = -1;
  for (int i = 1; buffer && i <= inbox.count && found < 0; i++) // It is usually the next message.
    if (inbox.first[(call.handled + i) % inbox.count].buffer == buffer)
      found = (call.handled + i) % inbox.count;
  if (found == call.handled) return;
  tell_changes(false);
  if (call.handled >= 0) inbox.first[call.handled].buffer = 0;
  begin_part(found);
  if (found >= 0 && options & TELLS_ALL) tell();
}

// Returns zeroed memory, because the course creates its objects first, while the heap is still
// zero.
void *ringscope::allocate(size_t size) { return is_scrambled ? malloc(size) : calloc(size, 1); }

int ringscope::send(int channel, const char *to, const char *data, int size) {
  static char copy[MAX_PAYLOAD + 4];
  int target = id_of(to);
  Writing writing;
  if (++sent > MAX_SENT || is_full()) return 0;
  if (size > MAX_PAYLOAD || size < 0 || target < 1 || target > peers) {
    record(REFUSED, 3), put_number(target), put_number(size), put_callers();
    return size > MAX_PAYLOAD ? 0 : size;
  }
  memcpy(copy, data, size);
  const int number = originals.size();
  if (is_under_tool) originals.emplace_back(copy, size), memcpy(copy + size, &number, 4);
  record(SENT, 4), put_number(target), put_number(channel);
  put_bytes(copy, size + 4 * is_under_tool), put_callers();
  return size;
}

void ringscope::receive(int channel, int (*enqueue)(void *, char *, int), void *queue) {
  for (Inbox &inbox = slots[call.peer].inboxes[channel]; inbox.taken < inbox.count;) {
    Arrival &arrival = inbox.first[inbox.taken++];
    if (int number = is_under_tool) {
      memcpy(&number, arrival.payload.data + (arrival.payload.size -= 4), 4);
      arrival.payload.data = originals[number].data();
    }
    // The bytes after a message are zero here, but arbitrary in the course. A scrambled run reveals
    // code that depends on them.
    arrival.buffer = memcpy(allocate(arrival.payload.size + 8), arrival.payload.data, arrival.payload.size);
    enqueue(queue, (char *)arrival.buffer, arrival.payload.size);
  }
}

void ringscope::log_text(const char *address, const char *text) {
  Writing writing;
  if (may_log(strlen(text))) record(TEXT, 3), put_bytes(address, 6), put_bytes(text, strlen(text)), put_callers();
}

void ringscope::log_member(const char *address, const char *member, bool is_added) {
  Writing writing;
  if (!may_log()) return;
  record(MEMBER, 4), put_bytes(address, 6), put_bytes(member, 6), put_number(is_added), put_callers();
}

void ringscope::log_result(const char *address, int kind, bool ok, bool is_coordinator, int id,
                           const std::string &key, const std::string &value) {
  Writing writing;
  if (!may_log(value.size())) return;
  record(RESULT, 8), put_bytes(address, 6), put_number(kind), put_number(ok);
  put_number(is_coordinator), put_number(id), put_text(key), put_text(value), put_callers();
}

// Each peer has its own random stream, so that a fault does not change the numbers of other peers.
// `srand` has an effect until the call returns. As in the course, calling `srand(time(0))` before
// each `rand` gives the same number every time.
REPLACE(int, rand, ()) {
  static uint64_t before_main = setting("RINGSCOPE_SEED");
  uint64_t &state = !call.is_running ? before_main : call.is_seeded ? call.chance : slots[call.peer].chance;
  uint64_t z = state += 0x9e3779b97f4a7c15;
  z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9, z = (z ^ z >> 27) * 0x94d049bb133111eb;
  return (z ^ z >> 31) >> 33;
}
REPLACE(long, random, ()) { return our_rand(); }
REPLACE(void, srand, (unsigned seed)) { call.is_seeded = true, call.chance = seed; }
REPLACE(void, srandom, (unsigned seed)) { our_srand(seed); }

// A tick lasts one millisecond, because a run of the course takes about a second. With
// HAS_FINE_CLOCK, the clock advances on every reading. Otherwise, all peers that use it as a seed
// would get the same random numbers.
static int microseconds_in_tick() {
  static int tick, readings;
  if (tick != now) tick = now, readings = 0;
  return options & HAS_FINE_CLOCK && readings < 999 ? ++readings : readings;
}
static std::chrono::microseconds tick_start() {
  static const uint64_t start = 1400000000 + setting("RINGSCOPE_SEED") % 100000000;
  return std::chrono::seconds(start) + std::chrono::milliseconds(now);
}
static std::chrono::microseconds moment() { return tick_start() + std::chrono::microseconds(microseconds_in_tick()); }
REPLACE(time_t, time, (time_t *to)) {
  time_t seconds = tick_start().count() / 1000000;
  return to ? *to = seconds : seconds;
}
REPLACE(int, gettimeofday, (timeval *to, void *)) {
  to->tv_sec = our_time(0), to->tv_usec = moment().count() % 1000000;
  return 0;
}
REPLACE(int, clock_gettime, (int, timespec *to)) {
  to->tv_sec = our_time(0), to->tv_nsec = moment().count() % 1000000 * 1000;
  return 0;
}
REPLACE(clock_t, clock, ()) { return now * (CLOCKS_PER_SEC / 1000) + microseconds_in_tick(); }
REPLACE(unsigned, sleep, (unsigned)) { return 0; }
REPLACE(int, usleep, (unsigned)) { return 0; }
REPLACE(int, nanosleep, (const timespec *, timespec *)) { return 0; }
auto std::chrono::system_clock::now() noexcept -> time_point { return time_point(moment()); }
auto std::chrono::steady_clock::now() noexcept -> time_point { return time_point(moment()); }

REPLACE(void, exit, (int code)) {
  snprintf(reason, sizeof reason, "calls exit(%d)", code);
  crash(reason);
}
REPLACE_FAILED_ASSERTION(text) {
  snprintf(reason, sizeof reason, "fails the assertion %s", text);
  crash(reason);
}

int main(int, char **arguments) {
  is_scrambled = setting("RINGSCOPE_SCRAMBLED"), is_under_tool = setting("RINGSCOPE_TOOL");
  if (is_under_tool) patience *= 50;
  if ((is_patient = getenv("RINGSCOPE_LONG_CALLS"))) patience *= 10;
  // Uninitialised variables often hold parts of addresses, so these must be the same in each run.
  is_replay = !getenv("RINGSCOPE_FROM"), shown_from = is_replay ? setting("RINGSCOPE_SHOWN") : 0;
  if (!is_scrambled && !is_replay) restart_with_fixed_addresses(arguments);
  const int from = is_replay ? open("tape", O_RDONLY) : setting("RINGSCOPE_FROM");
  const int to = is_replay ? open("/dev/null", O_WRONLY) : setting("RINGSCOPE_TO");
  in = reserve(ROOM), out = reserve(ROOM), arrivals = (Arrival *)reserve(ROOM);
  slots = (Slot *)reserve(ROOM / 16);
  rlimit core = {0, 0};
  limit_memory(MAX_MEMORY);
  setrlimit(RLIMIT_CORE, &core);

  static Printer printer;
  std::cout.rdbuf(&printer), std::cerr.rdbuf(&printer), std::clog.rdbuf(&printer);
  setvbuf(stdout = stderr = file_that_calls<print>(), 0, _IONBF, 0);

  stack_t stack = {};
  stack.ss_sp = signal_stack, stack.ss_size = sizeof signal_stack;
  sigaltstack(&stack, 0);
  struct sigaction action = {};
  action.sa_sigaction = on_signal, action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER | SA_RESTART;
  signal(SIGPIPE, SIG_IGN);
  for (int number : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT, SIGPROF}) sigaction(number, &action, 0);
  std::set_terminate(on_terminate);
  parent = getppid(), megabytes_taken();
  sample(0, samples[0]); // Load the unwinder while the heap is still intact.
  itimerval alarms = {{0, ALARM_MICROSECONDS}, {0, ALARM_MICROSECONDS}};
  if (!(is_replay && setting("RINGSCOPE_PATIENT"))) setitimer(ITIMER_PROF, &alarms, 0);

  for (;;) {
    transfer(read, from, at = in, 4);
    size_t size = take(4);
    if (size > ROOM) _exit(71);
    transfer(read, from, at = in, size);
    answer_request();
    size = end - out, end = out;
    put(size - 4, 4), put_array(records);
    transfer(write, to, out, size);
  }
}
