# ccache is used if it is installed.
find_program(KVORUM_CCACHE ccache)
if(KVORUM_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # With a base directory ccache makes paths relative, so checkouts share its entries. It needs the
  # sloppiness for precompiled headers; no source uses __DATE__ or __TIME__.
  # ccache guesses the compiler from its file name, and shares no precompiled headers of one that it
  # does not know, such as a script called c++.
  string(REPLACE GNU gcc compiler ${CMAKE_CXX_COMPILER_ID})
  string(TOLOWER ${compiler} compiler)
  set(CMAKE_CXX_COMPILER_LAUNCHER
      env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_SLOPPINESS=pch_defines,time_macros
      CCACHE_COMPILERTYPE=${compiler} ${KVORUM_CCACHE})
endif()
