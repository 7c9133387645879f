// Writes dbg.log in the course's format; written for the tests.
#include <stdarg.h>
#include <stdio.h>

#include "Framework.h"

static FILE *file;

Log::Log(Params *p) : par(p) {
  file = fopen("dbg.log", "w");
  fputs("131\n", file);
}

Log::~Log() { fclose(file); }

void Log::LOG(Address *at, const char *format, ...) {
  fprintf(file, "\n %d.0.0.0:0 [%d] ", at->id(), par->globaltime);
  va_list values;
  va_start(values, format);
  vfprintf(file, format, values);
  va_end(values);
  fflush(file);  // The log must be complete if the program crashes.
}

void Log::logNodeAdd(Address *at, Address *other) {
  LOG(at, "Node %d.0.0.0:0 joined at time %d", other->id(), par->globaltime);
}

void Log::logNodeRemove(Address *at, Address *other) {
  LOG(at, "Node %d.0.0.0:0 removed at time %d", other->id(), par->globaltime);
}

// These macros define a method that logs the result of an operation, without or with a value.
#define RESULT_FORMAT "%s: %s at time %d, transID=%d, key=%s"
#define RESULT_VALUES(result) isCoordinator ? "coordinator" : "server", result, par->globaltime, id, key.c_str()
#define LOG_KEY(method, result) \
  void Log::method(Address *at, bool isCoordinator, int id, string key) { \
    LOG(at, RESULT_FORMAT, RESULT_VALUES(result)); \
  }
#define LOG_KEY_AND_VALUE(method, result) \
  void Log::method(Address *at, bool isCoordinator, int id, string key, string value) { \
    LOG(at, RESULT_FORMAT ", value=%s", RESULT_VALUES(result), value.c_str()); \
  }

LOG_KEY_AND_VALUE(logCreateSuccess, "create success")
LOG_KEY_AND_VALUE(logReadSuccess, "read success")
LOG_KEY_AND_VALUE(logUpdateSuccess, "update success")
LOG_KEY(logDeleteSuccess, "delete success")
LOG_KEY_AND_VALUE(logCreateFail, "create fail")
LOG_KEY(logReadFail, "read fail")
LOG_KEY_AND_VALUE(logUpdateFail, "update fail")
LOG_KEY(logDeleteFail, "delete fail")
