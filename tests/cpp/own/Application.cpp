// The least of a driver for the scenarios of MP1, written for the tests.
#include <stdio.h>
#include <time.h>

#include "MP1Node.h"

#define TOTAL_RUNNING_TIME 700

int main(int, char **arguments) {
  Params par = {};
  int is_single, has_loss;
  fscanf(fopen(arguments[1], "r"), "MAX_NNB: %*d SINGLE_FAILURE: %d DROP_MSG: %d", &is_single, &has_loss);
  par.setparams(arguments[1]);
  srand(time(0));
  EmulNet net(&par);
  Log log(&par);
  Member members[10];
  vector<MP1Node> nodes;
  for (int i = 0; i < 10; i++) nodes.emplace_back(&members[i], &par, &net, &log, new Address(i + 1));
  for (int &now = par.globaltime; now < TOTAL_RUNNING_TIME; now++) {
    par.dropmsg = has_loss && 50 < now && now <= 300;
    for (int i = 0; i < 10; i++)
      if (now > i / 4 && !members[i].bFailed) nodes[i].recvLoop();
    for (int i = 10; i--;)
      if (now == i / 4) nodes[i].nodeStart(0, 0);
      else if (now > i / 4 && !members[i].bFailed) nodes[i].nodeLoop();
    if (now != 100) continue;
    const int first = is_single ? rand() % 10 : rand() % 5;
    for (int i = first; i < first + (is_single ? 1 : 5); i++)
      members[i].bFailed = true, log.LOG(&members[i].addr, "Node failed at time=100");
  }
}
