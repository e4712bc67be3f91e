// The sessions that have replies to send, or may go on with their input. Belongs to the loop.
#pragma once

#include <vector>

namespace kvorum::server {

class Node;
class Session;

class ReadySessions {
 public:
  void add(Session& session) { waiting_.push_back(&session); }
  // For a session that ends, also during serve().
  void forget(Session& session);
  [[nodiscard]] bool empty() const { return waiting_.empty(); }
  // Serving a session may make others ready, so this repeats until none is left.
  void serve(Node& node);

 private:
  std::vector<Session*> waiting_;
  std::vector<Session*> serving_;  // null: it has ended since
};

}  // namespace kvorum::server
