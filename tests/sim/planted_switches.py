"""Puts variants of a C++ file behind a run-time switch.

A function that a bug changes gets one copy of its whole body for that bug:

    int f() { if (planted_bug == "name") { EDITED BODY } else { ORIGINAL BODY } }

So a switch means the same as its edit, whatever that does to scopes and control flow, and any
number of bugs can edit the same text.
"""

import re

# Names the bug that is switched on. It lacks the prefix TICKETD_, which ticketd would warn about.
VARIABLE = "PLANTED_BUG"

PROLOGUE = f"""#ifndef PLANTED_SWITCH
#define PLANTED_SWITCH
#include <cstdlib>
#include <string_view>
inline const std::string_view planted_bug =
    std::getenv("{VARIABLE}") ? std::getenv("{VARIABLE}") : "";
#endif
#line 1
"""

COMMENT_OR_LITERAL = re.compile(
    r"""//[^\n]* | /\*.*?\*/ | R"(\w*)\(.*?\)\1" | "(?:\\.|[^"\\])*" | (?<!\w)'(?:\\.|[^'\\])+'""",
    re.DOTALL | re.VERBOSE)
# The end of a function's parameters or member initializers, up to the brace that opens its body.
FUNCTION_HEAD = re.compile(r"[)}](?:\s|&|const|noexcept|override|final|try)*(?:->[^;{}()]*)?\{")
BRACE = re.compile("[{}]")


def split(text: str) -> list[str]:
    """Splits C++ code. The parts at odd indexes are the bodies of its outermost functions."""
    code = COMMENT_OR_LITERAL.sub(lambda match: " " * len(match[0]), text)
    parts, end = [], 0
    while head := FUNCTION_HEAD.search(code, end):
        begin, depth = head.end() - 1, 0
        parts.append(text[end:begin])
        for brace in BRACE.finditer(code, begin):
            depth += 1 if brace[0] == "{" else -1
            end = brace.end()
            if depth == 0:
                break
        parts.append(text[begin:end])
    return [*parts, text[end:]]


def can_switch(original: str, variant: str) -> bool:
    """Returns True if the texts differ only inside the bodies of functions."""
    return split(original)[::2] == split(variant)[::2]


def with_switches(original: str, variants: dict[str, str]) -> str:
    """Returns code that behaves like the variant that VARIABLE names, or else like the original.

    Requires can_switch() for each variant. Keeps the line numbers, which failed assertions print.
    """
    edited = {name: split(text) for name, text in variants.items()}
    result, line = PROLOGUE, 1
    for index, part in enumerate(split(original)):
        branches = "".join(f'if (::planted_bug == "{name}") {parts[index]} else\n#line {line}\n'
                           for name, parts in edited.items() if parts[index] != part)
        result += f"{{ {branches}{part} }}" if branches else part
        line += part.count("\n")
    return result
