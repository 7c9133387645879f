#include "Framework.h"

static map<int, vector<string>> inboxes;

EmulNet::EmulNet(Params *p) : par(p) {}
EmulNet::~EmulNet() {}

int EmulNet::ENsend(Address *, Address *to, char *data, int size) {
  if (par->dropmsg && rand() % 10 == 0) return 0;
  inboxes[to->id()].emplace_back(data, size);
  return size;
}

// The byte after a message is not zero, as may happen in the course.
int EmulNet::ENrecv(Address *at, int (*enqueue)(void *, char *, int), struct timeval *, int, void *queue) {
  for (string &one : inboxes[at->id()])
    enqueue(queue, (char *)memcpy(malloc(one.size() + 1), (one + "x").data(), one.size() + 1), one.size());
  inboxes[at->id()].clear();
  return 0;
}
