// Looks up host names, each on a thread of its own: so a name server that does not answer delays
// neither other names nor the end of the process. Loop thread only.
#pragma once

#include <netdb.h>
#include <sys/socket.h>
#include <uv.h>

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace kvorum::server {

class NameLookups {
 public:
  using Addresses = std::vector<sockaddr_storage>;
  // `error`: that of getaddrinfo(); 0: the addresses were found.
  using Done = std::function<void(int error, const Addresses& addresses)>;
  using Resolver = int (*)(const char* host, const char* port, const addrinfo* hints,
                           addrinfo** found);

  // `loop` outlives this object, which is destroyed only when the loop has run after close().
  // `resolve` is called on any thread.
  explicit NameLookups(uv_loop_t* loop, Resolver resolve = getaddrinfo);
  ~NameLookups();
  NameLookups(const NameLookups&) = delete;
  NameLookups& operator=(const NameLookups&) = delete;

  // `done` is called in a later turn of the loop, unless forget() is called first. A name that is
  // already being looked up is not looked up twice. Returns the query's number, for forget().
  size_t look_up(const std::string& host, const std::string& port, Done done);
  void forget(size_t query);
  // No `done` is called any more. Look-ups under way end by themselves.
  void close();

 private:
  struct Inbox;
  struct Query {
    size_t number;
    Done done;
  };
  using Name = std::pair<std::string, std::string>;

  void ask(const Name& name);
  void deliver();

  const Resolver resolve_;
  std::shared_ptr<Inbox> inbox_;
  bool closed_ = false;
  std::map<Name, std::vector<Query>> queries_;  // all that are under way, even if nobody waits
  size_t newest_query_ = 0;
};

}  // namespace kvorum::server
