#include "MP2Node.h"

const int TIMEOUT = 10, REPAIR = -1;
static int g_transID = 0;  // shared by all peers, as in most solutions

void MP2Node::send(Address to, int id, MessageType type, string first, string second) {
  string head = to_string(id) + "::" + to_string(member->addr.id()) + ":0::" + to_string(type);
  net->ENsend(&member->addr, &to, head + "::" + first + "::" + second);
}

vector<Node> MP2Node::findNodes(string key) {
  size_t first = 0, place = hashFunction(key);
  while (first < ring.size() && ring[first].getHashCode() < place) first++;
  vector<Node> replicas;
  for (size_t i = 0; i < 3 && ring.size() >= 3; i++) replicas.push_back(ring[(first + i) % ring.size()]);
  return replicas;
}

void MP2Node::updateRing() {
  if (ring.size() == member->memberList.size()) return;
  ring.clear();
  for (auto &entry : member->memberList) ring.push_back(Address(entry.id));
  sort(ring.begin(), ring.end());
  cout << "my ring has " << ring.size() << " peers" << endl;
  stabilizationProtocol();
}

void MP2Node::stabilizationProtocol() {
  for (auto &pair : ht->hashTable)
    for (auto &node : findNodes(pair.first)) send(node.nodeAddress, REPAIR, CREATE, pair.first, pair.second);
}

void MP2Node::ask(MessageType type, string key, string value) {
  pending[++g_transID] = {type, key, value, par->getcurrtime(), 0, 0};
  for (auto &node : findNodes(key)) send(node.nodeAddress, g_transID, type, key, value);
}

void MP2Node::clientRead(string key) { ask(READ, key, ""); }

void MP2Node::checkMessages() {
  while (!member->mp2q.empty()) {
    q_elt message = member->mp2q.front();
    member->mp2q.pop();
    string text((char *)message.elt, message.size);
    free(message.elt);
    int id, from, type, length;
    sscanf(text.c_str(), "%d::%d:0::%d::%n", &id, &from, &type, &length);
    size_t gap = text.find("::", length);
    string first = text.substr(length, gap - length), second = text.substr(gap + 2);
    if (type == REPLY) count(id, first == "1", second);
    else serve(from, id, MessageType(type), first, second);
  }
  for (auto it = pending.begin(); it != pending.end();) {
    if (par->getcurrtime() - it->second.began < TIMEOUT) { ++it; continue; }
    report(true, false, it->first, it->second.type, it->second.key, it->second.value);
    it = pending.erase(it);
  }
}

void MP2Node::serve(Address from, int id, MessageType type, string key, string value) {
  auto &table = ht->hashTable;
  bool ok = type == CREATE || table.count(key);
  if (ok && type == READ) value = table[key];
  else if (ok && type == DELETE) table.erase(key);
  else if (ok) table[key] = value;
  if (id == REPAIR) return;
  report(false, ok, id, type, key, value);
  send(from, id, REPLY, ok ? "1" : "0", value);
}

void MP2Node::count(int id, bool ok, string value) {
  if (!pending.count(id)) return;
  Transaction &open = pending[id];
  if (++(ok ? open.yes : open.no) < 2) return;
  report(true, ok, id, open.type, open.key, value);
  pending.erase(id);
}

void MP2Node::report(bool c, bool ok, int id, MessageType type, string key, string value) {
  Address *me = &member->addr;
  if (type == CREATE) ok ? log->logCreateSuccess(me, c, id, key, value) : log->logCreateFail(me, c, id, key, value);
  if (type == READ) ok ? log->logReadSuccess(me, c, id, key, value) : log->logReadFail(me, c, id, key);
  if (type == UPDATE) ok ? log->logUpdateSuccess(me, c, id, key, value) : log->logUpdateFail(me, c, id, key, value);
  if (type == DELETE) ok ? log->logDeleteSuccess(me, c, id, key) : log->logDeleteFail(me, c, id, key);
}
