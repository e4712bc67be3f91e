# Turns the programs' --help into parts of their manual pages, so that the two cannot differ.

# Sets `result` to the help of `program`, with roff's special characters escaped.
function(escaped_help program result)
  execute_process(COMMAND "${program}" --help OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE "\\" "\\e" text "${text}")
  string(REPLACE "-" "\\-" text "${text}")
  string(REGEX REPLACE "(\n *)([.'])" "\\1\\\\&\\2" text "${text}")
  set(${result} "${text}" PARENT_SCOPE)
endfunction()

function(server_help_as_roff program usage description options)
  escaped_help("${program}" help)
  if(NOT help MATCHES "\nusage: ([^\n]*)\n(\n[^[]*)(\n\\[.*)\n$")
    message(FATAL_ERROR "kvorum-server --help has no usage line followed by [sections]")
  endif()
  set(${usage} "${CMAKE_MATCH_1}" PARENT_SCOPE)
  set(arguments "${CMAKE_MATCH_2}")
  set(table "${CMAKE_MATCH_3}")

  # An entry is a line that is indented by two, and its explanation on lines indented by more.
  string(REGEX REPLACE "\n  ([^ \n][^\n]*)" "\n.TP\n\\\\fB\\1\\\\fR" arguments "${arguments}")
  string(REGEX REPLACE "\n +" "\n" arguments "${arguments}")
  string(REPLACE "\n\n" "\n.PP\n" arguments "${arguments}")
  string(STRIP "${arguments}" arguments)
  set(${description} "${arguments}" PARENT_SCOPE)

  # "[wal]", then "  --fsync (always)" and its explanation
  string(REGEX REPLACE "\n  (\\\\-[^ \n]+)" "\n.TP\n\\\\fB\\1\\\\fR" table "${table}")
  string(REGEX REPLACE "\n +" "\n" table "${table}")
  string(REGEX REPLACE "\n+(\\[[^\n]*\\])\n" "\n.SS \\1\n" table "${table}")
  string(STRIP "${table}" table)
  set(${options} "${table}" PARENT_SCOPE)
endfunction()

function(tool_help_as_roff program usage description)
  escaped_help("${program}" help)
  if(NOT help MATCHES "^usage: ([^\n]+(\n [^\n]+)*)\n(\n.*)\n$")
    message(FATAL_ERROR "${program} --help does not begin with usage lines")
  endif()
  set(text "${CMAKE_MATCH_3}")
  string(REPLACE "\n       " "\n" lines "${CMAKE_MATCH_1}")
  set(${usage} "${lines}" PARENT_SCOPE)

  string(REPLACE "\n  kvorum" "\n.br\nkvorum" text "${text}") # an example
  # A command or flag has its text on indented lines. Other paragraphs are not indented.
  string(REGEX REPLACE "\n([^ \n]+)  +" "\n.TP\n\\\\fB\\1\\\\fR\n" text "${text}")
  string(REGEX REPLACE "\n +" "\n" text "${text}")
  string(REPLACE "\n\nexit status: " "\n.SH EXIT STATUS\n" text "${text}")
  string(REPLACE "\n\n.TP" "\n.TP" text "${text}")
  string(REPLACE "\n\n" "\n.PP\n" text "${text}")
  string(STRIP "${text}" text)
  set(${description} "${text}" PARENT_SCOPE)
endfunction()
