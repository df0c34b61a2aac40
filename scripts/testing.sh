# Functions for scripts/test, scripts/search and .ci/run. Call them in the project's root.

# Ctrl-C ends the whole run, even if the current step handles the signal itself.
trap 'exit 130' INT

# Tests with real nodes mostly wait. Work that only needs a processor runs in that idle time.
declare -A running=()  # process groups, by name
trap 'for group in "${running[@]}"; do kill -- "-$group" 2>/dev/null || true; done' EXIT
begin() {  # name, command
  setsid scripts/when-idle bash -c "$2" >"build/$1.txt" 2>&1 </dev/null &
  running[$1]=$!
}
finish() {  # name
  local status=0
  echo "== waiting for the background job '$1'"
  wait "${running[$1]}" || { cat "build/$1.txt"; status=1; }
  unset "running[$1]"
  return "$status"
}

# Prints the matching lines of the build's catalog, which cmake/Tests.cmake describes.
select_tests() {  # preset, patterns for names or labels
  local catalog=build/$1/tests/catalog pattern
  for pattern in "${@:2}"; do
    grep -E "^([^:]* )?${pattern//\*/[a-z0-9_]*}[ :]" "$catalog" && continue
    echo "no test is called $pattern. Choose from: $(cut -d ' ' -f 1 "$catalog" | sort | xargs)" >&2
    return 2
  done
}

build_tests() {  # preset, patterns for names or labels
  local targets
  cmake --preset "$1" --log-level=NOTICE || return
  targets=$(select_tests "$@") || return
  cut -d : -f 2 <<<"$targets" | tr ' ' '\n' | sort -u |
    xargs --no-run-if-empty cmake --build "build/$1" --parallel "$(nproc)" --target || return 1
}

print_summaries() {  # presets
  local preset
  for preset in "$@"; do
    echo "== summary of the $preset build"
    cat "build/$preset/summary.txt" 2>/dev/null || echo "no test was run"
  done
}
