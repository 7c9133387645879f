// The interface between `driver.cpp`, which is independent of the course's headers, and `glue.cpp`,
// which includes them. No name is all upper case, because it could clash with a student's macro.
#include <map>
#include <string>
#include <vector>

namespace ringscope {
// The steps must be in the same order as in `wire.py`.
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
// Calls the student's function for `step`. Returns the answer if the step is a query.
std::vector<long> run(Peer *peer, Step step, const char *key, const char *value);
bool is_in_group(Peer *peer);
// Replaces the peer's `memberList` with the `count` peer ids in `numbers`.
void take_members(Peer *peer, const char *numbers, int count);
std::vector<long> member_list(Peer *peer);
// These two write at most `room` values to `numbers`, and return the count. They do not use the
// heap.
int variables(Peer *peer, long *numbers, int room); // See `VARIABLES` in `wire.py`.
int ring(Peer *peer, long *numbers, int room); // Returns -1 if there is no `ring`.
Table *table(Peer *peer); // Returns null if there is no `hashTable`.

// --- driver.cpp
void *allocate(size_t size);
int send(int channel, const char *to, const char *data, int size);
void receive(int channel, int (*enqueue)(void *, char *, int), void *queue);
void log_text(const char *address, const char *text);
void log_member(const char *address, const char *member, bool is_added);
void log_result(const char *address, int kind, bool ok, bool is_coordinator, int id,
                const std::string &key, const std::string &value);
}  // namespace ringscope
