// What a program was built from. The build writes the definitions (cmake/WriteCommit.cmake) and
// compiles them into each program, not into a library: so a new commit relinks no test. Only the
// files with main() may use them.
#pragma once

namespace kvorum::base {

// Such as "1.2.3".
const char* built_release();
// Twelve hex digits, with "-modified" after them if files of the checkout were changed; or
// "unknown".
const char* built_commit();

}  // namespace kvorum::base
