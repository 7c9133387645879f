#include <fstream>

#include "Framework.h"

static ofstream file("dbg.log");

static string name(Address *address) { return to_string(address->id()) + ".0.0.0:0"; }

Log::Log(Params *p) : par(p) { file << "131\n"; }
Log::~Log() {}
void Log::LOG(Address *at, const char *text, ...) {
  file << "\n " << name(at) << " [" << par->globaltime << "] " << text << flush;
}
void Log::logNodeAdd(Address *at, Address *other) { LOG(at, ("Node " + name(other) + " joined at time").c_str()); }
void Log::logNodeRemove(Address *at, Address *other) { LOG(at, ("Node " + name(other) + " removed at time").c_str()); }
