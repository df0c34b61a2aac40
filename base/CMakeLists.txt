ticketd_library(base
  SOURCES address.cpp bytes.cpp check.cpp digest.cpp hash.cpp utf8.cpp
          log/log_event.cpp log/log_writer.cpp log/logger.cpp
          text/composed.cpp text/escaped.cpp text/format.cpp text/json.cpp text/percent.cpp
          text/text_decoder.cpp text/text_file.cpp text/times.cpp
  LINKS project_version nlohmann_json::nlohmann_json OpenSSL::Crypto spdlog::spdlog
        utf8proc::utf8proc xxHash::xxHash)
target_link_libraries(base PRIVATE stdc++exp)  # std::stacktrace

# A library of its own, so that ticketd can replace version() (see cli/CMakeLists.txt).
add_library(project_version STATIC version.cpp)
target_link_libraries(project_version PRIVATE ticketd_options)
target_compile_definitions(project_version
  PRIVATE TICKETD_VERSION="${PROJECT_VERSION}" TICKETD_REVISION="unknown")
