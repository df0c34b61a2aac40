# Asio::Asio, the standalone library (without Boost). Its sources are compiled once here, instead of
# in every file that includes a header.
find_path(Asio_INCLUDE_DIR asio.hpp)
find_package_handle_standard_args(
  Asio REQUIRED_VARS Asio_INCLUDE_DIR
  REASON_FAILURE_MESSAGE "install the Debian package libasio-dev (or run scripts/setup)")

if(Asio_FOUND AND NOT TARGET Asio::Asio)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/third_party/asio.cpp)
  file(CONFIGURE OUTPUT ${source} CONTENT "#include <asio/impl/src.hpp>\n")
  add_library(third_party_asio STATIC ${source})
  target_include_directories(third_party_asio SYSTEM PUBLIC ${Asio_INCLUDE_DIR})
  # Asio 1.22 uses std::aligned_alloc only if a standard header was included before. Define it here,
  # so that all files allocate and free memory in the same way.
  target_compile_definitions(
    third_party_asio PUBLIC ASIO_STANDALONE ASIO_NO_DEPRECATED ASIO_SEPARATE_COMPILATION
                            ASIO_HAS_STD_ALIGNED_ALLOC=1)
  if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")  # Asio 1.22 does not detect its coroutines
    target_compile_definitions(third_party_asio PUBLIC ASIO_HAS_CO_AWAIT=1 ASIO_HAS_STD_COROUTINE=1)
  endif()
  target_link_libraries(third_party_asio PUBLIC Threads::Threads)
  add_library(Asio::Asio ALIAS third_party_asio)
endif()
