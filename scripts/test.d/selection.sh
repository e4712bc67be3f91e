#!/bin/bash
# Sourced by scripts/test: chooses among the tests of ctest.

# tests_except REGEX: reads the output of `ctest --show-only`, and prints a value for its option
# --tests-information. Fails if REGEX is invalid or no test is left.
#
# ctest's own --exclude-regex will not do: given more than nine groups, it runs every test.
tests_except() {
  local word number name numbers=''
  while read -r word number name; do
    [[ $word == Test && $number == \#*: ]] || continue
    [[ -n $1 && $name =~ $1 ]]
    case $? in
      1) numbers+=,${number//[#:]/} ;;
      2) return 1 ;;
    esac
  done
  [ -n "$numbers" ] && echo "0,0,0$numbers"
}
