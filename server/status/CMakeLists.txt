include(Base64Hash)
file(READ page.css PAGE_CSS)
file(READ page.js PAGE_JS)
ticketd_base64_hash(PAGE_CSS_HASH "${PAGE_CSS}")
ticketd_base64_hash(PAGE_JS_HASH "${PAGE_JS}")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS page.css page.js)
configure_file(assets.cpp.in assets.cpp @ONLY)

ticketd_library(status COLD GROUP cli_options
  SOURCES chart.cpp health.cpp html.cpp locks.cpp page.cpp round_trips.cpp sequences.cpp series.cpp
          service_parts.cpp timestamps.cpp tls_steps.cpp units.cpp view.cpp warnings.cpp
          ${CMAKE_CURRENT_BINARY_DIR}/assets.cpp
  LINKS net tls ticket series timestamp raft metrics base)
