// The connections that other clusters have opened to this node. Each is a session. Belongs to the
// loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "server/engine/command/command.h"
#include "server/engine/session/session.h"
#include "server/links/proven_channel.h"

namespace kvorum::server {

class LinkAcceptor {
 public:
  explicit LinkAcceptor(const LinkSetting& setting) : setting_(setting) {}

  // Handles a REPLCONF of this protocol.
  void handle(CommandContext& context);
  void session_closed(const Session& session);
  // Closes the sessions that take too long to prove the secret, or to read their last bytes.
  void tick();
  void add_channels(std::vector<std::shared_ptr<ProvenChannel>>& channels) const;

 private:
  struct Caller {
    Session* session = nullptr;
    std::string challenge = {};                   // set until the caller's proof arrives
    std::shared_ptr<ProvenChannel> channel = {};  // set once the proof is accepted
    int64_t deadline_us = 0;                      // while it has no channel
    bool counts_this_name = false;                // its HELLO lists Events::configured_name
  };

  void challenge(Caller& caller, resp::Arguments unit);
  void check_proof(Caller& caller, resp::Arguments unit, bool may_be_none);
  void open(Caller& caller);
  void answer(Caller& caller, std::initializer_list<std::string_view> fields) const;
  // `reason`, here and below: as LinkSetting::with_noun() takes it.
  void refuse(Caller& caller, std::string_view reason);
  void log_refusal(const Session& session, std::string_view reason);
  void dismiss(Caller& caller);

  const LinkSetting& setting_;
  absl::btree_map<uint64_t, Caller> callers_;             // by the session's id
  absl::btree_map<std::string_view, int64_t> logged_us_;  // by reason, a static text
};

}  // namespace kvorum::server
