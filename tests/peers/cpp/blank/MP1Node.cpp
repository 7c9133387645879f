#include "MP1Node.h"

void MP1Node::recvCallBack(void *env, char *data, int size) {
  // Your code goes here
}

void MP1Node::nodeLoopOps() {
  // Your code goes here
}
