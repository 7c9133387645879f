// Between `driver.cpp`, which knows nothing of the course, and `glue.cpp`, which sees its headers.
// Names are in lower case, since a student's macros may have any name in upper case.
#include <map>
#include <string>
#include <vector>

namespace ringscope {
// As in `wire.py`.
enum class Step {
  construct, nodeStart, receiveMp1, nodeLoop, finishUpThisNode, updateRing, receiveMp2,
  checkMessages, clientCreate, clientRead, clientUpdate, clientDelete, findNodes, crash,
  placeKey, placePeer, takeMembers, showMember, canTakeMembers
};
typedef std::map<std::string, std::string> Table;
struct Peer;

// --- glue.cpp
void set_world(int clock, int peers, bool is_lossy);
Peer *new_peer(int id, bool has_mp1);
// Returns the numbers that the step asks for, if any.
std::vector<long> run(Peer *peer, Step step, const char *key, const char *value);
bool is_in_group(Peer *peer);
// Gives it this `memberList` in place of MP1's: `count` numbers of peers.
void take_members(Peer *peer, const char *numbers, int count);
std::vector<long> member_list(Peer *peer);
// These fill `numbers`, which has `room` for so many, and return their count.  They use no heap.
int variables(Peer *peer, long *numbers, int room);  // as `wire.py` says of `VARIABLES`
int ring(Peer *peer, long *numbers, int room);       // -1 if it cannot be found
Table *table(Peer *peer);  // null if it cannot be found

// --- driver.cpp
void *allocate(size_t size);
int send(int channel, const char *to, const char *data, int size);
void receive(int channel, int (*enqueue)(void *, char *, int), void *queue);
void log_text(const char *address, const char *text);
void log_member(const char *address, const char *member, bool is_added);
void log_result(const char *address, int kind, bool ok, bool is_coordinator, int id,
                const std::string &key, const std::string &value);
}  // namespace ringscope
