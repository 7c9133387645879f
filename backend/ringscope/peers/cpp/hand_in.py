"""Tell the files that a student submits from those of the course's framework.

The course's script submits only four files, and builds them with the course's own framework. Any
change to another file is lost. `restoring.py` imitates that.
"""

import re
from collections.abc import Mapping
from posixpath import basename, splitext

from ringscope.peers.cpp.folder import BUILD_FILES
from ringscope.peers.cpp.text import FRAMEWORK
from ringscope.peers.python.loading.sources import NodeSources

#: The files that the course's script submits.
SUBMITTED_FILES = ("MP1Node.cpp", "MP1Node.h", "MP2Node.cpp", "MP2Node.h")
_LIST_OF_HEADERS = "stdincludes.h"
#: The standard headers that the course's files include, in any edition.
COURSE_HEADERS = frozenset(
    """
    algorithm assert.h execinfo.h fcntl.h fstream iostream map math.h queue signal.h stdarg.h
    stdexcept stdio.h stdlib.h string string.h time.h unistd.h unordered_map vector
    """.split()  # noqa: SIM905
)
_STANDARD_INCLUDE = re.compile(r"^[ \t]*#[ \t]*include[ \t]*<([^>\n]+)>", re.MULTILINE)


def with_course_includes(sources: NodeSources) -> NodeSources:
    """Return `sources` without the standard `#include`s that the student added to framework files.

    This imitates the course's build. If no include was added, `sources` is returned unchanged.
    """

    def original(text: str) -> str:
        return _STANDARD_INCLUDE.sub(
            lambda found: found[0] if found[1] in COURSE_HEADERS else "", text
        )

    if not has_framework(texts := sources.modules):
        return sources
    changed = {path: original(texts[path]) for path in texts if is_framework_file(path)}
    if changed.items() <= texts.items():
        return sources
    # An added header may have replaced an original one, such as <cstring> for <string.h>.
    usual = "".join(f"#include <{header}>\n" for header in sorted(COURSE_HEADERS))
    for path in changed:
        if basename(path) == _LIST_OF_HEADERS:
            changed[path] = f"{usual}#line 1\n{changed[path]}"
    return NodeSources(sources.main, {**texts, **changed})


def has_framework(texts: Mapping[str, str]) -> bool:
    """Return whether the files in `texts` use the course's framework, and not their own."""
    return _LIST_OF_HEADERS in map(basename, texts)


def is_framework_file(path: str) -> bool:
    """Return whether a file belongs to the course's framework, judging by its name."""
    name = basename(path)
    is_listed = name in (_LIST_OF_HEADERS, "common.h", *BUILD_FILES)
    return is_listed or bool(FRAMEWORK.fullmatch(splitext(name)[0]))
