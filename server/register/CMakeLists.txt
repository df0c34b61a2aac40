ticketd_library(register COLD GROUP cli_options
  SOURCES document_page.cpp error_page.cpp layout.cpp period_page.cpp period_tables.cpp routes.cpp
          series_pages.cpp
  LINKS status http access series base)
