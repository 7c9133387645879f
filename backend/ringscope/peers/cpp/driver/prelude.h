// This header is included before each of the student's files. It is precompiled, so it also
// includes the common standard headers.
#include <assert.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <algorithm>
#include <deque>
#include <fstream>
#include <iostream>
#include <map>
#include <queue>
#include <random>
#include <string>
#include <vector>

class q_elt;
// Called when the student's code takes a message from its queue, or with null if the queue is
// empty.
void ringscope_taking(const void *buffer);

namespace std {
// This replaces the course's inbox queue. It reports which message is being handled, so that
// effects can be traced to their cause. Delivering one message at a time would not work, because
// solutions count quorums when the inbox is empty.
template <class C> class queue<q_elt, C> {
  C c;

 public:
  typedef typename C::value_type value_type;
  typedef typename C::size_type size_type;
  size_type size() const {
    if (c.empty()) ringscope_taking(0);
    return c.size();
  }
  bool empty() const { return size() == 0; }
  value_type &front() {
    ringscope_taking(c.front().elt);
    return c.front();
  }
  const value_type &front() const { return c.front(); }
  value_type &back() { return c.back(); }
  const value_type &back() const { return c.back(); }
  void push(const value_type &item) { c.push_back(item); }
  template <class... A> void emplace(A &&...a) { c.emplace_back(std::forward<A>(a)...); }
  void pop() { c.pop_front(); }
  void swap(queue &other) { c.swap(other.c); }
};

// A replacement for `random_device` that depends only on the seed of the run, like `rand`.
struct ringscope_random_device {
  typedef unsigned result_type;
  static constexpr unsigned min() { return 0; }
  static constexpr unsigned max() { return 0xffffffff; }
  double entropy() const { return 0; }
  unsigned operator()() {
    unsigned high = ::rand();
    return high << 16 ^ ::rand();
  }
};
}  // namespace std
#define random_device ringscope_random_device
