// Runs the parts of search commands that leaders ask of this shard, its own leader too. Each part
// is a session that executes the client's command, so it has that command's rights, waits and gate.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/shards/moves/leader_parts.h"

namespace kvorum::server {

class PartRunner {
 public:
  // Takes a reply for this shard's own leader, and may call receive().
  using ReplyHere = std::function<void(shard_link::PartReply)>;

  PartRunner(LeaderParts parts, ReplyHere reply_here);
  ~PartRunner();

  // It only takes note. `from`: null for this shard's own leader.
  void receive(std::shared_ptr<LinkChannel> from, shard_link::PartRequest request);
  // Call it at the end of a turn.
  void serve();
  // Ends the parts whose link has gone, or that wait too long.
  void tick();
  // A reply waits for room on its link.
  [[nodiscard]] bool tick_wanted() const { return !waiting_for_room_.empty(); }

 private:
  class Part;
  using Key = std::pair<const LinkChannel*, uint64_t>;  // the link and the call

  void schedule(Part& part);
  void serve(Part& part);
  void run(Part& part);
  // Empty if the part may run.
  [[nodiscard]] std::string obstacle_to(Part& part) const;
  [[nodiscard]] bool is_held_too_long(const Part& part) const;
  void send_reply(Part& part);
  void end(Part& part);

  const LeaderParts parts_;
  const ReplyHere reply_here_;
  std::map<Key, std::unique_ptr<Part>> all_;
  std::deque<Key> scheduled_;
  std::vector<Key> waiting_for_room_;
  std::deque<Part*> lock_queue_;  // the first holds the lock
};

}  // namespace kvorum::server
