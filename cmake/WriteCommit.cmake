# cmake -DSOURCE=<tree> -DRELEASE=<version> -DOUTPUT=<directory> -P WriteCommit.cmake
#
# Finds the commit of the tree, and writes commit.cc (for base/build.h) and commit.cmake (for the
# package's version). A file that would stay the same is not touched.
cmake_minimum_required(VERSION 4.4)

set(hash_and_time "^([0-9a-f]+) ([0-9]+)")

# `git archive` fills this file in. It goes first: an archive may have been put into somebody else's
# repository.
file(READ "${SOURCE}/cmake/archived-commit.txt" found)
set(changes "")
if(NOT found MATCHES "${hash_and_time}" AND EXISTS "${SOURCE}/.git")
  # With --git-dir, git does not look for a repository further up.
  set(git git --no-optional-locks "--git-dir=${SOURCE}/.git" "--work-tree=${SOURCE}")
  execute_process(
    COMMAND ${git} log -1 --no-show-signature "--format=%H %ct"
    OUTPUT_VARIABLE found
    ERROR_VARIABLE error
    RESULT_VARIABLE result)
  if(result EQUAL 0)
    execute_process(COMMAND ${git} status --porcelain --untracked-files=no OUTPUT_VARIABLE changes)
  else()
    message(NOTICE "The commit is unknown, as git has failed (${result}). ${error}")
  endif()
endif()

set(commit unknown)
set(commit_time "") # seconds since 1970; empty unless the source is exactly that commit
if(found MATCHES "${hash_and_time}")
  string(SUBSTRING ${CMAKE_MATCH_1} 0 12 commit)
  if(changes STREQUAL "")
    set(commit_time ${CMAKE_MATCH_2})
  else()
    string(APPEND commit -modified)
  endif()
endif()

file(CONFIGURE OUTPUT "${OUTPUT}/commit.cc" @ONLY CONTENT [[
#include "base/build.h"

const char* kvorum::base::built_release() { return "@RELEASE@"; }
const char* kvorum::base::built_commit() { return "@commit@"; }
]])
file(CONFIGURE OUTPUT "${OUTPUT}/commit.cmake" @ONLY CONTENT [[
set(commit "@commit@")
set(commit_time "@commit_time@")
]])
