include(Tests)

add_library(test_main OBJECT main.cpp)
target_compile_options(test_main PRIVATE ${ticketd_cold_options})
target_link_libraries(test_main PRIVATE ticketd_options PUBLIC doctest::doctest)

# The simulator compiles longest, so it comes first, and does not leave the other cores idle at the end.
foreach(folder sim base base/metrics net/access net/tls net/io raft services ${service_folders} store net http redis zookeeper cli/protocol_clients replica counter server/status server cli/load cli/copy cli/lists cli jepsen micro package process lint fuzz sanitizers)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
