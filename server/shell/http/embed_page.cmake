# cmake -DPAGE=<folder> -DOUTPUT=<source> -P embed_page.cmake
#
# Writes the definition of page_file() (page_files.h) with the bytes of each file in the folder.
file(GLOB names RELATIVE ${PAGE} ${PAGE}/*)
set(lookups "")
foreach(name IN LISTS names)
  file(READ ${PAGE}/${name} hex HEX)
  string(REGEX REPLACE "(..)" "'\\\\x\\1'," characters "${hex}")
  string(APPEND lookups "  if (name == \"${name}\") {\n"
         "    static constexpr char kBytes[] = {${characters}};\n"
         "    return {kBytes, sizeof(kBytes)};\n  }\n")
endforeach()
file(WRITE ${OUTPUT} "#include \"server/shell/http/page_files.h\"\n\n"
     "std::string_view kvorum::server::page_file(std::string_view name) {\n"
     "${lookups}  return {};\n}\n")
