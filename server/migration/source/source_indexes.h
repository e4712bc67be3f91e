// Brings the source's search indexes along. Its copy has their definitions in a private format, so
// an extra connection asks for FT.INFO of each. That is later than the copy was made. The commands
// after the copy still lead to the source's state, as it sends FT._CREATEIFNX and FT._DROPINDEXIFX.
// Belongs to the loop.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/host/channel.h"
#include "server/engine/keys/task_context.h"
#include "server/migration/source/source_session.h"

namespace kvorum::server {

class SourceIndexes final : public ChannelListener {
 public:
  // Dials.
  SourceIndexes(TaskContext& task, const std::string& address);

  void connected() override;
  void received(std::string_view bytes) override;
  void closed(std::string_view reason) override { give_up(reason); }

  // True once all replies have come, or the attempt has failed. Gives up after a long silence.
  [[nodiscard]] bool poll_done();
  // Creates the next index, or warns that it is left out. False: none is left.
  // REQUIRES: poll_done(); no record is open.
  bool create_next(SourceSession& session);

 private:
  void take(const resp::Reply& reply);
  void give_up(std::string_view reason);

  TaskContext& task_;
  Channel channel_;
  int64_t heard_us_;  // TurnClock::patience_us()
  bool awaits_login_ = false, awaits_list_ = true;
  std::deque<std::string> asked_;                  // names whose FT.INFO is due
  std::deque<std::vector<std::string>> commands_;  // that create the indexes
};

}  // namespace kvorum::server
