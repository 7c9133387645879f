// It has one usual mistake: it gossips entries that are about to time out.
#include "MP1Node.h"

const int TFAIL = 99, TREMOVE = 20;

void MP1Node::tell(int to, MsgTypes type) {
  MessageHdr message = {type, memberNode->addr.id(), 1, {{memberNode->addr.id(), heartbeat}}};
  for (auto &entry : memberNode->memberList)
    if (par->getcurrtime() - entry.timestamp < TFAIL) message.entries[message.count++] = entry;
  send(to, message);
}

void MP1Node::merge(MemberListEntry heard) {
  if (heard.id == memberNode->addr.id()) return;
  heard.timestamp = par->getcurrtime();
  for (auto &entry : memberNode->memberList)
    if (entry.id == heard.id) {
      if (heard.heartbeat > entry.heartbeat) entry = heard;
      return;
    }
  memberNode->memberList.push_back(heard);
  Address address(heard.id);
  log->logNodeAdd(&memberNode->addr, &address);
}

void MP1Node::recvCallBack(void *env, char *data, int size) {
  MessageHdr *message = (MessageHdr *)data;
  for (int i = 0; i < message->count; i++) merge(message->entries[i]);
  if (message->msgType == JOINREQ) merge({message->sender, 0}), tell(message->sender, JOINREP);
  if (message->msgType == JOINREP) memberNode->inGroup = true;
}

void MP1Node::nodeLoopOps() {
  auto &list = memberNode->memberList;
  heartbeat++;
  for (size_t i = list.size(); i--;)
    if (par->getcurrtime() - list[i].timestamp > TREMOVE) {
      Address address(list[i].id);
      log->logNodeRemove(&memberNode->addr, &address);
      list.erase(list.begin() + i);
    }
  for (int i = 0; i < 3 && !list.empty(); i++) tell(list[rand() % list.size()].id, GOSSIP);
}
