// Brings the source's search indexes along. Its copy has their fields in a private format, so an
// extra connection asks for FT.INFO of each. That is later than the copy was made. The commands
// after the copy still lead to the source's state (index_commands.h). Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/host/channel.h"
#include "server/migration/source/source_session.h"
#include "storage/rdb/rdb_indexes.h"

namespace kvorum::server {

class SourceIndexes final : public ChannelListener {
 public:
  // Dials, unless the copy says that there are no indexes.
  SourceIndexes(Node& node, const std::string& address, const storage::RdbIndexes& in_copy);

  void connected() override;
  void received(std::string_view bytes) override;
  void closed(std::string_view reason) override { give_up(reason); }

  // True once all replies have come, or the attempt has failed. Gives up after a long silence.
  [[nodiscard]] bool poll_done();
  // Creates the next index with its aliases, or notes the obstacle. False: nothing is left.
  // REQUIRES: poll_done(); no record is open.
  bool create_next(SourceSession& session);

 private:
  struct Index {
    storage::RdbIndex in_copy = {};
    std::vector<std::string> definition = {};  // empty: FT.INFO has failed
    std::string error = {};
  };

  void ask_for_definitions(std::string commands);
  void take(const resp::Reply& reply);
  void give_up(std::string_view reason);
  void create(const Index& index, SourceSession& session);

  Node& node_;
  Channel channel_;
  int64_t heard_us_;  // TurnClock::patience_us()
  bool awaits_login_ = false;
  bool awaits_list_;  // the copy does not name the indexes, so FT._LIST has to
  std::deque<Index> asked_, answered_;
  std::string obstacle_;  // that concerns all indexes
};

}  // namespace kvorum::server
