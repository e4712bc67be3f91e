// Preloaded into a server, the names that it looks up: the file KVORUM_HOST_NAMES has a line "name
// address" for each. Where the address is "?" a look-up takes 30 seconds and fails, as with a name
// server that does not answer. Where it is "!" it fails at once, as with one that refuses.
#include <dlfcn.h>
#include <netdb.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <string>

namespace {

std::string address_of(const char* host) {
  const char* file = std::getenv("KVORUM_HOST_NAMES");
  if (host == nullptr || file == nullptr) return "";
  std::ifstream names(file);
  std::string name, address;
  while (names >> name >> address) {
    if (name == host) return address;
  }
  return "";
}

}  // namespace

extern "C" int getaddrinfo(const char* host, const char* port, const addrinfo* hints,
                           addrinfo** found) {
  const std::string address = address_of(host);
  if (address == "?") {
    ::sleep(30);
    return EAI_AGAIN;
  }
  if (address == "!") return EAI_AGAIN;
  static const auto real =
      reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  return real(address.empty() ? host : address.c_str(), port, hints, found);
}
