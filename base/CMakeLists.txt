ticketd_library(base 
  SOURCES address.cpp bytes.cpp check.cpp digest.cpp hash.cpp utf8.cpp version.cpp
          log/log_event.cpp log/log_writer.cpp log/logger.cpp
          text/composed.cpp text/escaped.cpp text/format.cpp text/json.cpp text/percent.cpp
          text/text_decoder.cpp text/text_file.cpp text/times.cpp
  LINKS nlohmann_json::nlohmann_json OpenSSL::Crypto spdlog::spdlog utf8proc::utf8proc
        xxHash::xxHash)
target_link_libraries(base PRIVATE stdc++exp)  # std::stacktrace
# A separate object file, so that ticketd can replace version() (see cli/CMakeLists.txt).
set_source_files_properties(version.cpp
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
             COMPILE_DEFINITIONS "TICKETD_VERSION=\"${PROJECT_VERSION}\";TICKETD_REVISION=\"unknown\"")
