# Uses ccache if it is installed when a build directory is first configured. Installing it later
# changes nothing, because that would compile everything again.
#
# The cache's keys contain paths relative to the source directory, so that other clones and build
# directories can reuse compiled objects.
find_program(CCACHE ccache)
if(CCACHE AND NOT TICKETD_SANITIZE)
  option(TICKETD_CCACHE "Compile with ccache" ON)
else()
  option(TICKETD_CCACHE "Compile with ccache" OFF)
endif()

if(TICKETD_CCACHE AND CCACHE)
  # The settings of GCC's garbage collector do not change an object.
  set(launcher ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
               CCACHE_IGNOREOPTIONS=--param=ggc-* ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
endif()
