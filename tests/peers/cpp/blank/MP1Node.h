// An MP1 with the names of the course's template, written for the tests and the manual.
#pragma once
#include "Framework.h"

enum MsgTypes { JOINREQ, JOINREP, GOSSIP };

struct MessageHdr {
  MsgTypes msgType;
  int sender, count;
  MemberListEntry entries[20];
};

class MP1Node {
  Member *memberNode;
  Params *par;
  EmulNet *emulNet;
  Log *log;
  long heartbeat = 0;

  void introduceSelfToGroup() {
    memberNode->inited = true, memberNode->inGroup = memberNode->addr.id() == 1;
    if (!memberNode->inGroup) send(1, {JOINREQ, memberNode->addr.id()});
  }
  void send(int to, MessageHdr message) {
    Address address(to);
    emulNet->ENsend(&memberNode->addr, &address, (char *)&message, sizeof message);
  }
  void tell(int to, MsgTypes type);
  void merge(MemberListEntry heard);
  void recvCallBack(void *env, char *data, int size);
  void nodeLoopOps();

 public:
  MP1Node(Member *member, Params *par, EmulNet *net, Log *log, Address *address)
      : memberNode(member), par(par), emulNet(net), log(log) {
    member->addr = *address;
  }
  void nodeStart(char *, short) { introduceSelfToGroup(); }
  void recvLoop() { emulNet->ENrecv(&memberNode->addr, enqueue, 0, 1, &memberNode->mp1q); }
  void nodeLoop() {
    for (auto &queue = memberNode->mp1q; !queue.empty(); queue.pop())
      recvCallBack(memberNode, (char *)queue.front().elt, queue.front().size);
    if (memberNode->inGroup) nodeLoopOps();
  }
  int finishUpThisNode() { return 0; }
};
