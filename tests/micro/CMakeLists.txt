# Micro-benchmarks, if Google Benchmark is installed. Run them by hand:
#   cmake --build --preset release --target ticketd-micro && build/release/ticketd-micro
if(benchmark_FOUND AND NOT TICKETD_SANITIZE)
  ticketd_executable(ticketd-micro
    SOURCES codec.cpp counting.cpp
    LINKS net raft ticket metrics base benchmark::benchmark benchmark::benchmark_main)
endif()

# Preloaded by bench/cost to count allocations. Replaces malloc, so it cannot use sanitizers.
add_library(ticketd-allocations MODULE allocations.cpp)
target_compile_options(ticketd-allocations PRIVATE -fno-sanitize=all -fno-exceptions -fno-rtti)
target_link_options(ticketd-allocations PRIVATE -fno-sanitize=all)
target_link_libraries(ticketd-allocations PRIVATE ticketd_options)
set_target_properties(ticketd-allocations
  PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
