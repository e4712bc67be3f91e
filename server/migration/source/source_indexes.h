// Brings the source's search indexes along. If its copy has no definitions that can be read, an
// extra connection asks for FT.INFO of each index. That is later than the copy was made. The
// commands after the copy still lead to the source's state (index_commands.h). Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "server/engine/host/channel.h"
#include "server/migration/source/source_session.h"
#include "storage/rdb/rdb_indexes.h"

namespace kvorum::server {

class SourceIndexes final : public ChannelListener {
 public:
  // Dials, unless the copy has the definitions.
  SourceIndexes(Node& node, const std::string& address, const storage::RdbIndexes& in_copy);

  void connected() override;
  void received(std::string_view bytes) override;
  void closed(std::string_view reason) override { give_up(reason); }

  // True once all replies have come, or the attempt has failed. Gives up after a long silence.
  [[nodiscard]] bool poll_done();
  // Creates the next index with its synonyms and aliases, or the next dictionary, or notes the
  // obstacle. False: nothing is left.
  // REQUIRES: poll_done(); no record is open.
  bool create_next(SourceSession& session);

 private:
  void take(const resp::Reply& reply);
  void give_up(std::string_view reason);
  void create(const storage::RdbIndex& index, SourceSession& session);
  void fill_dictionary(SourceSession& session);

  Node& node_;
  Channel channel_;
  int64_t heard_us_;  // TurnClock::patience_us()
  bool awaits_login_ = false;
  bool awaits_list_ = true;
  std::deque<std::string> asked_;  // the names whose FT.INFO is awaited
  std::deque<storage::RdbIndex> indexes_to_create_;
  storage::WordsByName dictionaries_;  // that are still to be filled
  bool lacks_dictionaries_;
  std::map<std::string, std::string> info_errors_;  // the error of FT.INFO, by name
  std::string obstacle_;                            // that concerns all indexes
};

}  // namespace kvorum::server
