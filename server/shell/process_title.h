// What `ps` and /proc/PID/cmdline show of the server. Every user of the machine can read that, and
// flags may have secrets. Call it once, before any thread is started.
#pragma once

#include <string_view>
#include <vector>

namespace kvorum::server {

// Takes the parameters of main(), and overwrites the arguments with those that tell servers apart:
// the file, id, ports and directory. Returns copies of all after the program's name, which last
// until the process ends.
[[nodiscard]] std::vector<std::string_view> hide_arguments(int count, char** values);

}  // namespace kvorum::server
