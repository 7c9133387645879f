// Takes the place of `clientRead` in the solution; the key chooses a mistake.
#include <unistd.h>

#include <chrono>
#include <random>

static int deeper(int depth) { return deeper(depth + 1) + 1; }

void MP2Node::clientRead(string key) {
  int *none = 0, zero = 0;
  if (key == "null") *none = 1;
  if (key == "library") none += strlen((char *)none);
  if (key == "recursion") deeper(0);
  if (key == "nobody") log->logNodeAdd(&member->addr, (Address *)none);
  if (key == "throw") stoi(key);
  if (key == "assert") assert(zero > 0);
  if (key == "exit") exit(3);
  if (key == "quit") _Exit(0);
  for (int outer = 0; outer < 2; outer++) {
    while (key == "loop") {
      for (int inner = 0; inner < 3; inner++) zero += to_string(inner).size();
      send(member->addr, 1, READ, key, key);
      cout << key;
    }
  }
  if (key == "large") send(member->addr, 1, READ, key, string(4000, 'x'));
  if (key == "print") printf("one "), cerr << "line\n", fprintf(stderr, "and a half");
  if (key == "address") cout << this << endl;
  if (key == "process") fread(&g_transID, 3, 1, fopen("/dev/urandom", "r"));
  if (key == "garbage" || key == "replica") {
    int *unset = (int *)malloc(400000), id = REPAIR;  // fresh pages, which are zero unless scrambled
    if (key == "garbage" && unset[900] == 0) id = 1001;
    string text = to_string(id) + "::1:0::0::key::value::" + to_string(key == "replica" ? unset[800] : 0);
    return void(net->ENsend(&member->addr, &member->addr, text));
  }
  if (key == "chance") {
    auto clock = chrono::system_clock::now().time_since_epoch().count();
    log->LOG(&member->addr, "%d %u %ld %ld", rand(), random_device()(), time(0), (long)clock);
    sleep(100);
  }
  ask(READ, key, "");
}
