// A small driver for the course's scenarios of MP1 and MP2, written for the tests.
#include <stdio.h>
#include <time.h>

#include "MP1Node.h"
#if __has_include("MP2Node.h")
#include "MP2Node.h"
#define HAS_STORE
#endif

#define TOTAL_RUNNING_TIME 700

static const int PEERS = 10;
static Params params;
static Log *logger;
static Member *members[PEERS];
static MP1Node *nodes[PEERS];

// Returns the word after `name` in a scenario, or "" if the scenario lacks that name.
static string read_setting(const char *path, const string &name) {
  FILE *file = fopen(path, "r");
  assert(file);
  char line[200], word[200] = "";
  while (fgets(line, sizeof line, file)) sscanf(line, (name + " %199s").c_str(), word);
  fclose(file);
  return word;
}

static int start_tick(int peer) { return peer / 4; }
static bool is_running(int peer) { return params.globaltime > start_tick(peer) && !members[peer]->bFailed; }

static void fail_peer(int peer) {
  members[peer]->bFailed = true;
  logger->LOG(&members[peer]->addr, "Node failed at time=%d", params.globaltime);
}

static void run_membership_tick() {
  for (int i = 0; i < PEERS; i++)
    if (is_running(i)) nodes[i]->recvLoop();
  for (int i = PEERS; i--;)
    if (params.globaltime == start_tick(i)) nodes[i]->nodeStart(0, 0);
    else if (is_running(i)) nodes[i]->nodeLoop();
}

static void inject_membership_faults(bool is_single, bool has_loss) {
  const int now = params.globaltime;
  params.dropmsg = has_loss && 50 <= now && now < 300;
  if (now != 100) return;
  const int count = is_single ? 1 : PEERS / 2, first = rand() % (is_single ? PEERS : PEERS / 2);
  for (int i = first; i < first + count; i++) fail_peer(i);
}

#ifdef HAS_STORE
static const char INVALID_KEY[] = "invalidKey";
static MP2Node *stores[PEERS];
static map<string, string> test_pairs;

static int pick_live_peer() {
  for (;;) {
    const int peer = rand() % PEERS;
    if (!members[peer]->bFailed) return peer;
  }
}

// Logs an operation and gives it to a random live peer. An empty value is not logged.
static void request(const string &operation, const string &key, const string &value) {
  const int peer = pick_live_peer();
  logger->LOG(&members[peer]->addr, "%s OPERATION KEY: %s%s%s at time: %d", operation.c_str(), key.c_str(),
              value.empty() ? "" : " VALUE: ", value.c_str(), params.globaltime);
  if (operation == "CREATE") stores[peer]->clientCreate(key, value);
  if (operation == "READ") stores[peer]->clientRead(key);
  if (operation == "UPDATE") stores[peer]->clientUpdate(key, value);
  if (operation == "DELETE") stores[peer]->clientDelete(key);
}

static void create_test_pairs() {
  while (test_pairs.size() < 100) {
    // Keys have no digits, because the course's script would confuse those with ticks.
    string key;
    while (key.size() < 5) key += char('a' + rand() % 26);
    test_pairs[key] = "value" + to_string(rand() % 100);
  }
  for (auto &pair : test_pairs) request("CREATE", pair.first, pair.second);
}

static void delete_test_pairs() {
  auto pair = test_pairs.begin();
  for (int i = 0; i < 50; i++, ++pair) request("DELETE", pair->first, pair->second);
  request("DELETE", INVALID_KEY, "");
}

// Fails live replicas of a key, the last one first, or else live peers that are not its replicas.
// The replicas are those in the ring of a random peer. Exits if there are too few such peers.
static void fail_peers(const string &key, int count, bool are_replicas) {
  vector<int> candidates;
  for (auto &replica : stores[pick_live_peer()]->findNodes(key))
    candidates.insert(candidates.begin(), replica.nodeAddress.id() - 1);
  if (!are_replicas) {
    const vector<int> replicas = candidates;
    candidates.clear();
    for (int i = 0; i < PEERS; i++)
      if (find(replicas.begin(), replicas.end(), i) == replicas.end()) candidates.push_back(i);
  }
  for (int peer : candidates)
    if (count && 0 <= peer && peer < PEERS && !members[peer]->bFailed) fail_peer(peer), count--;
  if (!count) return;
  logger->LOG(&members[0]->addr, "Could not fail a node");
  exit(1);
}

// Makes this tick's step of the read test or of the update test.
static void test_under_failures(const string &operation) {
  const int now = params.globaltime;
  const bool is_read = operation == "READ";
  const auto &pair = *test_pairs.begin();
  if (now == 175) fail_peers(pair.first, 1, true);
  if (now == 225) fail_peers(pair.first, 2, true);
  if (now == 285) fail_peers(pair.first, 1, false);
  if (now == 150 || now == 175 || now == 225 || now == 275 || now == 285)
    request(operation, pair.first, is_read ? pair.second : "newValue");
  if (now == 285) request(operation, INVALID_KEY, is_read ? "" : "invalidValue");
}

static void run_store_tick(const string &test) {
  const int now = params.globaltime;
  if (now <= start_tick(PEERS - 1) + 50) return;
  for (int i = 0; i < PEERS; i++) {
    if (!is_running(i)) continue;
    if (members[i]->inited && members[i]->inGroup) stores[i]->updateRing();
    stores[i]->recvLoop();
  }
  for (int i = PEERS; i--;)
    if (is_running(i)) stores[i]->checkMessages();
  if (now == 100) create_test_pairs();
  if (now == 150 && test == "DELETE") delete_test_pairs();
  if (now >= 150 && (test == "READ" || test == "UPDATE")) test_under_failures(test);
}
#endif

int main(int, char **arguments) {
  // A scenario with both settings is graded as a test of the membership.
  const string single_failure = read_setting(arguments[1], "SINGLE_FAILURE:");
  const string store_test = single_failure.empty() ? read_setting(arguments[1], "CRUD_TEST:") : "";
  const bool is_single = single_failure == "1";
  const bool has_loss = read_setting(arguments[1], "DROP_MSG:") == "1";
  params.MAX_NNB = params.EN_GPSZ = PEERS;
  params.setparams(arguments[1]);
  srand(time(0));
  EmulNet membership_net(&params), store_net(&params);
  Log log(&params);
  logger = &log;
  for (int i = 0; i < PEERS; i++) {
    Address *address = new Address(i + 1);
    members[i] = new Member;
    nodes[i] = new MP1Node(members[i], &params, &membership_net, logger, address);
#ifdef HAS_STORE
    if (!store_test.empty()) stores[i] = new MP2Node(members[i], &params, &store_net, logger, address);
#endif
  }

  for (int &now = params.globaltime; now < TOTAL_RUNNING_TIME; now++) {
    run_membership_tick();
    if (store_test.empty()) inject_membership_faults(is_single, has_loss);
#ifdef HAS_STORE
    else run_store_tick(store_test);
#endif
  }

  // As in the course, the store's counts overwrite those of the membership in msgcount.log.
  membership_net.ENcleanup();
  if (!store_test.empty()) store_net.ENcleanup();
  for (MP1Node *node : nodes) node->finishUpThisNode();
  for (int i = 0; i < PEERS; i++) {
    delete nodes[i];
#ifdef HAS_STORE
    delete stores[i];
#endif
    delete members[i];
  }
}
