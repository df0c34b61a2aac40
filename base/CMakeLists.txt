ticketd_library(base 
  SOURCES address.cpp bytes.cpp check.cpp digest.cpp escaped.cpp hash.cpp json.cpp log_event.cpp
          log_writer.cpp logger.cpp percent.cpp text_file.cpp times.cpp utf8.cpp version.cpp
  LINKS nlohmann_json::nlohmann_json OpenSSL::Crypto spdlog::spdlog xxHash::xxHash)
# A separate object file, so that ticketd can replace version() (see cli/CMakeLists.txt).
set_source_files_properties(version.cpp
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
             COMPILE_DEFINITIONS "TICKETD_VERSION=\"${PROJECT_VERSION}\";TICKETD_REVISION=\"unknown\"")
