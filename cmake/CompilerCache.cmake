# Uses ccache if it is installed. Its keys contain paths relative to the source directory, so that
# other clones and build directories can reuse compiled objects. The settings of GCC's garbage
# collector do not change an object, so they are not part of the key.
#
# Builds with sanitizers use a precompiled header instead, which clones cannot share.
find_program(CCACHE ccache)
if(CCACHE AND NOT TICKETD_SANITIZE)
  set(launcher ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
               CCACHE_IGNOREOPTIONS=--param=ggc-* ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
endif()
