// A small network with the limits of the course's, written for the tests.
#include <stdio.h>

#include "Framework.h"

static const int MAX_WAITING_MESSAGES = 30000, MAX_MESSAGE_BYTES = 3983;

namespace {
struct Counts {
  int sent, received;
};

struct Network {
  map<int, vector<string>> inboxes;  // A failed peer never empties its inbox.
  int waiting_messages;
  map<int, vector<Counts>> counts_by_peer;

  Counts &counts(int peer, size_t tick) {
    vector<Counts> &by_tick = counts_by_peer[peer];
    if (by_tick.size() <= tick) by_tick.resize(tick + 1);
    return by_tick[tick];
  }
};
}  // namespace

// The state is here because Framework.h declares no fields for it.
static map<const EmulNet *, Network> networks;

EmulNet::EmulNet(Params *p) : par(p) {}
EmulNet::~EmulNet() {}

int EmulNet::ENsend(Address *from, Address *to, char *data, int size) {
  Network &network = networks[this];
  if (network.waiting_messages >= MAX_WAITING_MESSAGES || size > MAX_MESSAGE_BYTES) return 0;
  if (par->dropmsg && rand() % 10 == 0) return 0;
  network.inboxes[to->id()].emplace_back(data, size);
  network.waiting_messages++;
  network.counts(from->id(), par->globaltime).sent++;
  return size;
}

int EmulNet::ENsend(Address *from, Address *to, string data) { return ENsend(from, to, &data[0], data.size()); }

int EmulNet::ENrecv(Address *at, int (*enqueue)(void *, char *, int), struct timeval *, int, void *queue) {
  Network &network = networks[this];
  vector<string> &inbox = network.inboxes[at->id()];
  for (string &message : inbox) {
    char *copy = (char *)memcpy(malloc(message.size() + 1), message.data(), message.size());
    copy[message.size()] = 'x';  // The byte after a message is not zero, as may happen in the course.
    enqueue(queue, copy, message.size());
  }
  network.waiting_messages -= inbox.size();
  network.counts(at->id(), par->globaltime).received += inbox.size();
  inbox.clear();
  return 0;
}

int EmulNet::ENcleanup() {
  Network &network = networks[this];
  FILE *file = fopen("msgcount.log", "w");
  for (int peer = 1; peer <= par->EN_GPSZ; peer++) {
    Counts total = {};
    fprintf(file, "node %3d ", peer);
    for (int tick = 0; tick < par->globaltime; tick++) {
      const Counts counts = network.counts(peer, tick);
      total.sent += counts.sent, total.received += counts.received;
      fprintf(file, " (%4d, %4d)%s", counts.sent, counts.received, tick % 10 == 9 ? "\n         " : "");
    }
    fprintf(file, "\nnode %3d sent_total %6d  recv_total %6d\n\n", peer, total.sent, total.received);
  }
  fclose(file);
  networks.erase(this);
  return 0;
}
