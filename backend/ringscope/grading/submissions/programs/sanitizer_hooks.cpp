// Linked into a student's program that is built with AddressSanitizer. It adds three facts to the
// sanitizer's reports, which `crash.py` reads. It needs no C++ library, so C programs link too.
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

extern "C" {
void *__asan_get_report_address();
void __asan_set_error_report_callback(void (*)(const char *));
void __sanitizer_report_error_summary(const char *line);  // Appends a line to the report.
void __sanitizer_symbolize_pc(void *address, const char *format, char *text, size_t size);
}

// --- 1. `++it` after `map.erase(it)`
//
// libstdc++ advances the iterator of a map in compiled code, which the sanitizer does not check.
// This copy of the algorithm is checked, so the report names the `erase` that freed the node.

struct TreeNode {
  int colour;
  TreeNode *parent, *left, *right;
};

static TreeNode *next_node(TreeNode *node) {
  if (node->right) {
    node = node->right;
    while (node->left) node = node->left;
    return node;
  }
  TreeNode *parent = node->parent;
  while (node == parent->right) {
    node = parent;
    parent = parent->parent;
  }
  return node->right == parent ? node : parent;
}

extern "C" __attribute__((weak)) TreeNode *_ZSt18_Rb_tree_incrementPSt18_Rb_tree_node_base(TreeNode *node) {
  return next_node(node);
}

extern "C" __attribute__((weak)) TreeNode *_ZSt18_Rb_tree_incrementPKSt18_Rb_tree_node_base(TreeNode *node) {
  return next_node(node);
}

// --- 2. `++it` after `vector.erase(it)`
//
// This frees nothing. But after the last element, the iterator skips `end()` and leaves the vector's
// storage. So we remember the calls that have made vectors shorter.

const int MAX_FRAMES = 12, MAX_VECTORS = 1021, MAX_ELEMENT_BYTES = 256, MAX_FRAME_BYTES = 1 << 20;

struct Shrinking {
  const char *storage_end;
  void *frames[MAX_FRAMES];
  int depth;
};
static Shrinking shrinkings[MAX_VECTORS];

// The library calls this whenever the size of a vector changes.
extern "C" __attribute__((no_sanitize_address)) void ringscope_on_resize(
    const char *, const char *storage_end, const char *old_end, const char *new_end) {
  Shrinking &last = shrinkings[(size_t)storage_end % MAX_VECTORS];
  if (new_end >= old_end) {
    if (last.storage_end == storage_end) last.storage_end = 0;
    return;
  }
  last.storage_end = storage_end;
  last.depth = 0;
  // The program is not optimised, so it has frame pointers.
  void **frame = (void **)__builtin_frame_address(0);
  while (last.depth < MAX_FRAMES) {
    last.frames[last.depth++] = frame[1];
    void **caller = (void **)frame[0];
    if (caller <= frame || (char *)caller - (char *)frame > MAX_FRAME_BYTES) break;
    frame = caller;
  }
}

static void report_shrinking(const char *address) {
  for (const Shrinking &last : shrinkings) {
    if (!last.storage_end || address < last.storage_end) continue;
    if (address - last.storage_end >= MAX_ELEMENT_BYTES) continue;
    char heading[50];
    snprintf(heading, sizeof heading, "storage up to %p was shortened by", last.storage_end);
    __sanitizer_report_error_summary(heading);
    for (int i = 0; i < last.depth; i++) {
      char line[1000];
      __sanitizer_symbolize_pc(last.frames[i], "@%s@%l@%f", line, sizeof line);
      __sanitizer_report_error_summary(line);
    }
    __sanitizer_report_error_summary("");
  }
}

// --- 3. When an error happens
//
// The sanitizer knows no ticks, but the size of the log shows how far the run has come.

static void extend_report(const char *report) {
  if (strstr(report, "heap-buffer-overflow")) report_shrinking((char *)__asan_get_report_address());
  struct stat log;
  char line[50];
  snprintf(line, sizeof line, "log size %ld", stat("dbg.log", &log) ? 0 : (long)log.st_size);
  __sanitizer_report_error_summary(line);
}

__attribute__((constructor)) static void install() { __asan_set_error_report_callback(extend_report); }
