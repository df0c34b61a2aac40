# LuaCxx::LuaCxx is Lua 5.1 compiled as C++. It reports errors with exceptions. The C build uses
# longjmp, which would skip our destructors.
find_path(LuaCxx_INCLUDE_DIR lua5.1/lua.hpp)
find_library(LuaCxx_LIBRARY lua5.1-c++)
find_package_handle_standard_args(
  LuaCxx REQUIRED_VARS LuaCxx_LIBRARY LuaCxx_INCLUDE_DIR
  REASON_FAILURE_MESSAGE "install the Debian package liblua5.1-0-dev (or run scripts/setup)")

if(LuaCxx_FOUND AND NOT TARGET LuaCxx::LuaCxx)
  add_library(LuaCxx::LuaCxx UNKNOWN IMPORTED)
  set_target_properties(LuaCxx::LuaCxx PROPERTIES IMPORTED_LOCATION ${LuaCxx_LIBRARY}
                                                  INTERFACE_INCLUDE_DIRECTORIES ${LuaCxx_INCLUDE_DIR})
endif()
