// This file replaces Application.cpp, EmulNet.cpp and Log.cpp. It is compiled against the student's
// headers, with -fno-access-control. RINGSCOPE_MP1 and RINGSCOPE_STORE say which nodes exist.
//
// A student may have removed parts of the framework. So optional members are accessed through
// templates, each with a fallback overload for when the member is missing. Calls of these templates
// are qualified with our namespace, so that they cannot resolve to a function of the student.
#include "seam.h"

#if RINGSCOPE_MP1
#include "MP1Node.h"
#endif
#if RINGSCOPE_STORE
#include "MP2Node.h"
#endif

namespace ringscope {
#if !RINGSCOPE_MP1
// A store without MP1 only runs on a built-in membership protocol, so this stub is never called.
struct MP1Node {
  MP1Node(Member *, Params *, EmulNet *, Log *, Address *) {}
  void nodeStart(char *, short) {}
  void recvLoop() {}
  void nodeLoop() {}
  void finishUpThisNode() {}
};
#endif

static Params *params;
static EmulNet *networks[2];
static Log *logger;

struct Peer {
  Member *member;
  MP1Node *mp1;
#if RINGSCOPE_STORE
  MP2Node *mp2;
#endif
};

// Objects are never deleted, because messages in flight may point into a peer that has crashed.
template <class T, class... A> static T *make(A... arguments) {
  return ::new (allocate(sizeof(T))) T(arguments...);
}

static Address *address_of(int id) {
  Address *address = make<Address>();
  memset(address->addr, 0, sizeof address->addr);
  memcpy(address->addr, &id, sizeof id);
  return address;
}

// Defines a getter and a setter for a field of the course's template. If the student has removed
// the field, the getter returns -1 and the setter does nothing.
#define RINGSCOPE_FIELD(name)                                                                     \
  template <class T> static auto name##_of(T &obj, int) -> decltype(static_cast<long>(obj.name)) { \
    return static_cast<long>(obj.name);                                                           \
  }                                                                                               \
  template <class T> static long name##_of(T &, long) { return -1; }                              \
  template <class T> static auto set_##name(T &obj, int value) -> decltype(void(obj.name = value)) { obj.name = value; } \
  template <class T> static void set_##name(T &, long) {}
RINGSCOPE_FIELD(heartbeat)
RINGSCOPE_FIELD(timestamp)
#undef RINGSCOPE_FIELD

// Fills in a `Member` as MP1 would, for a store that runs on a built-in membership protocol.
template <class Own, class = void> struct StandIn {
  static const bool fits = false;
  static void construct(Own &, int) {}
  static void fill(Own &, const char *, int) {}
};
template <class Own> static auto stand_in_needs(Own *obj) -> decltype(void((
    obj->addr = *address_of(0), obj->inited = obj->inGroup = true, obj->memberList.clear(),
    obj->memberList.push_back(typename decltype(obj->memberList)::value_type()),
    obj->memberList.back().id = int())));
template <class Own> struct StandIn<Own, decltype(ringscope::stand_in_needs((Own *)0))> {
  static const bool fits = true;
  static void construct(Own &member, int id) { member.addr = *address_of(id); }
  static void fill(Own &member, const char *numbers, int count) {
    const int now = params->globaltime;
    member.inited = member.inGroup = true;
    member.memberList.clear();
    for (int i = 0, id; i < count; i++) {
      memcpy(&id, numbers + i * sizeof id, sizeof id);
      member.memberList.push_back(typename decltype(member.memberList)::value_type());
      auto &entry = member.memberList.back();
      entry.id = id, ringscope::set_heartbeat(entry, now), ringscope::set_timestamp(entry, now);
    }
  }
};

void set_world(int clock, int peers, bool is_lossy) {
  if (!params) {
    static char conf[] = "course.conf";
    params = make<Params>();
    params->setparams(conf); // Some students set their own constants there.
    logger = make<Log>(params);
    networks[0] = new EmulNet(params), networks[1] = new EmulNet(params);
  }
  params->globaltime = clock, params->dropmsg = is_lossy;
  params->MAX_NNB = params->EN_GPSZ = peers;
}

Peer *new_peer(int id, bool has_mp1) {
  Peer *peer = make<Peer>();
  peer->member = make<Member>();
  peer->member->inited = false;
  if (has_mp1) peer->mp1 = make<MP1Node>(peer->member, params, networks[0], logger, address_of(id));
  else StandIn<Member>::construct(*peer->member, id), peer->member->bFailed = false;
#if RINGSCOPE_STORE
  peer->mp2 = make<MP2Node>(peer->member, params, networks[1], logger, address_of(id));
#endif
  return peer;
}

bool is_in_group(Peer *peer) { return peer->member->inited && peer->member->inGroup; }

std::vector<long> member_list(Peer *peer) {
  std::vector<long> ids;
  for (auto &entry : peer->member->memberList) ids.push_back(entry.id);
  return ids;
}

void take_members(Peer *peer, const char *numbers, int count) {
  StandIn<Member>::fill(*peer->member, numbers, count);
}

int variables(Peer *peer, long *numbers, int room) {
  long *next = numbers;
  *next++ = peer->member->inGroup ? 1 : 0, *next++ = ringscope::heartbeat_of(*peer->member, 0);
  for (auto &entry : peer->member->memberList) {
    if (next + 3 > numbers + room) break;
    *next++ = entry.id, *next++ = ringscope::heartbeat_of(entry, 0), *next++ = ringscope::timestamp_of(entry, 0);
  }
  return next - numbers;
}

std::vector<long> run(Peer *peer, Step step, const char *key, const char *value) {
  static char introducer[30];
  std::vector<long> answer;
  if (peer->member->bFailed && step != Step::nodeStart) return answer;
  switch (step) {
    case Step::nodeStart: peer->mp1->nodeStart(introducer, params->PORTNUM); break;
    case Step::receiveMp1: peer->mp1->recvLoop(); break;
    case Step::nodeLoop: peer->mp1->nodeLoop(); break;
    case Step::finishUpThisNode: peer->mp1->finishUpThisNode(); break;
    case Step::showMember:
      answer.resize(2 + 3 * peer->member->memberList.size());
      ringscope::variables(peer, answer.data(), answer.size());
      break;
    case Step::canTakeMembers: answer = {StandIn<Member>::fits}; break;
    case Step::crash: peer->member->bFailed = true; break;
#if RINGSCOPE_STORE
    case Step::updateRing: if (is_in_group(peer)) peer->mp2->updateRing(); break;
    case Step::receiveMp2: peer->mp2->recvLoop(); break;
    case Step::checkMessages: peer->mp2->checkMessages(); break;
    case Step::clientCreate: peer->mp2->clientCreate(key, value); break;
    case Step::clientRead: peer->mp2->clientRead(key); break;
    case Step::clientUpdate: peer->mp2->clientUpdate(key, value); break;
    case Step::clientDelete: peer->mp2->clientDelete(key); break;
    case Step::findNodes:
      for (auto &node : peer->mp2->findNodes(key)) answer.push_back(*(int *)node.nodeAddress.addr);
      break;
    case Step::placeKey: answer = {(long)peer->mp2->hashFunction(key), (long)RING_SIZE}; break;
    case Step::placePeer:
      answer = {(long)Node(*address_of(atoi(key))).getHashCode(), (long)RING_SIZE};
      break;
#endif
    default: break;
  }
  return answer;
}

// Returns the template's `ht->hashTable`, or null if the student stores the keys elsewhere.
template <class P> static auto table_of(P *peer, int)
    -> decltype(static_cast<Table *>(&peer->mp2->ht->hashTable)) {
  return peer->mp2->ht ? &peer->mp2->ht->hashTable : 0;
}
template <class P> static Table *table_of(P *, long) { return 0; }
Table *table(Peer *peer) { return table_of(peer, 0); }

// Copies the peer ids of the template's `ring`. Returns their count, or -1 if there is no `ring`.
template <class P> static auto ring_of(P *peer, long *numbers, int room, int)
    -> decltype(int(peer->mp2->ring.begin()->nodeAddress.addr[0])) {
  int count = 0;
  for (auto &node : peer->mp2->ring)
    if (count < room) numbers[count++] = *(const int *)node.nodeAddress.addr;
  return count;
}
template <class P> static int ring_of(P *, long *, int, long) { return -1; }
int ring(Peer *peer, long *numbers, int room) { return ringscope::ring_of(peer, numbers, room, 0); }
}  // namespace ringscope

EmulNet::EmulNet(Params *p) { par = p; }
EmulNet::~EmulNet() {}
int EmulNet::ENsend(Address *, Address *to, char *data, int size) {
  return ringscope::send(this == ringscope::networks[1], to->addr, data, size);
}
int EmulNet::ENsend(Address *, Address *to, std::string data) {
  return ringscope::send(this == ringscope::networks[1], to->addr, data.data(), data.size());
}
int EmulNet::ENrecv(Address *, int (*enqueue)(void *, char *, int), struct timeval *, int, void *q) {
  ringscope::receive(this == ringscope::networks[1], enqueue, q);
  return 0;
}
int EmulNet::ENcleanup() { return 0; }

Log::Log(Params *p) { par = p; }
Log::~Log() {}
void Log::LOG(Address *address, const char *format, ...) {
  static char text[30000];
  va_list more;
  va_start(more, format);
  vsnprintf(text, sizeof text, format, more);
  va_end(more);
  ringscope::log_text(address->addr, text);
}
void Log::logNodeAdd(Address *a, Address *b) { ringscope::log_member(a->addr, b->addr, true); }
void Log::logNodeRemove(Address *a, Address *b) { ringscope::log_member(a->addr, b->addr, false); }

#if RINGSCOPE_STORE
#define RINGSCOPE_WITH_VALUE(name, kind, ok)                                       \
  void Log::name(Address *a, bool c, int id, std::string key, std::string value) { \
    ringscope::log_result(a->addr, kind, ok, c, id, key, value);                   \
  }
#define RINGSCOPE_WITHOUT_VALUE(name, kind, ok)                 \
  void Log::name(Address *a, bool c, int id, std::string key) { \
    ringscope::log_result(a->addr, kind, ok, c, id, key, "");   \
  }
RINGSCOPE_WITH_VALUE(logCreateSuccess, 0, true)
RINGSCOPE_WITH_VALUE(logCreateFail, 0, false)
RINGSCOPE_WITH_VALUE(logReadSuccess, 1, true)
RINGSCOPE_WITHOUT_VALUE(logReadFail, 1, false)
RINGSCOPE_WITH_VALUE(logUpdateSuccess, 2, true)
RINGSCOPE_WITH_VALUE(logUpdateFail, 2, false)
RINGSCOPE_WITHOUT_VALUE(logDeleteSuccess, 3, true)
RINGSCOPE_WITHOUT_VALUE(logDeleteFail, 3, false)
#endif
