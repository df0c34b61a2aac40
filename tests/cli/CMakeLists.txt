ticketd_test(cli GROUP cli SLOW_CASES COSTLY
  SOURCES backup_test.cpp bench_options_test.cpp client_commands_test.cpp command_options_test.cpp config_file_test.cpp
          copy_options_test.cpp daemon_test.cpp documentation_test.cpp package_files_test.cpp help_test.cpp
          leave_test.cpp log_format_test.cpp nearest_test.cpp suggested_commands_test.cpp options_test.cpp pid_file_test.cpp credentials_test.cpp
          found_option_test.cpp protection_test.cpp
          reload_test.cpp sequences_test.cpp security_options_test.cpp option_sources_test.cpp spelling_test.cpp
          comparison_test.cpp line_sender_test.cpp series_options_test.cpp lock_options_test.cpp units_test.cpp usage_errors_test.cpp
          plan_test.cpp take_batches_test.cpp recovery_preview_test.cpp
          strict_check_test.cpp
  LINKS cli)
ticketd_python_test(cli_generated package_files_test.py BUILD_DEPENDS ticketd)
