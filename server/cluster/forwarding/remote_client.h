// The leader's proxy for a client of another node. Executes one "stream", the numbered sequence of
// that client's forwarded commands, and relays the replies when their gates (output_queue.h) open,
// or ahead of that.
// A command is executed at most once: sequence numbers have no gap or repeat, all commands after a
// refused one are refused too, and each is valid in one term only. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "server/cluster/forwarding/forwarding_links.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/packed_commands.h"
#include "server/engine/dispatch/dispatch.h"
#include "server/engine/keys/key_prefetch.h"
#include "server/engine/log/recorded_replies.h"
#include "server/engine/session/session.h"
#include "server/engine/stats/call_report.h"

namespace kvorum::server {

// Where commands have come from.
struct CommandOrigin {
  storage::NodeId follower{0};
  uint64_t link = 0;  // id of the session on which they came; 0: the follower is this node
};

class RemoteClient {
 public:
  // No further command is executed while so many bytes of replies wait, gated or not.
  static constexpr size_t kMaxOutputBytes = size_t{4} << 20;

  RemoteClient(Node& node, const ClusterView& cluster, ForwardingLinks& links, SessionOwner& owner,
               const CommandOrigin& origin, uint64_t stream, storage::Term term);

  const storage::NodeId follower;
  const uint64_t stream, link;
  Session session;  // not among Node::sessions()
  bool scheduled = false;

  // True if this node leads in `term` and the follower is a member.
  static bool may_execute(const ClusterView& cluster, storage::NodeId follower, storage::Term term);

  void receive(const CommandOrigin& origin, peer::Commands commands);
  // Returns the command to the follower if it is blocked or not executed. A command that has not
  // been tried yet is first tried at the next serve().
  void recall(uint64_t sequence);
  // Returns the blocked command (WAIT, BLPOP), which has changed nothing, to the follower.
  void give_back_wait();
  // Call when the link is up again: resends a refusal that may have been dropped while it was down.
  void repeat_refusal();

  enum class Next : uint8_t {
    kNothing,    // until the session is ready, or a message comes
    kMore,       // call again, when the other clients have had their turn
    kNeedsRoom,  // on the link
    kCutOff,     // it exceeded a buffer limit here, and its node was told to disconnect it
  };
  // Executes and relays a fair share.
  Next serve();
  // The follower has got only the first pieces of a long reply.
  bool relays_long_reply() const { return relays_long_reply_; }
  // Exactly one command waits to be executed. For a pipeline, serve() prefetches by itself.
  bool has_lone_command() const { return !waiting_.empty() && received_ - executed_ == 1; }
  // Adds the likely keys of the next commands; returns how many commands. REQUIRES: one waits.
  size_t gather_keys(KeyBatch& batch) const;

 private:
  bool may_go_on() const;
  std::string_view unexecuted() const;
  void execute_some();
  size_t prefetch_keys();
  Execution execute(const peer::PackedCommand& command, uint64_t oldest_unanswered);
  void describe(std::string_view bytes);
  Execution execute_transaction(std::string_view words, std::string_view attachment);
  Next cut_off();
  Next work_left();
  void give_back_commands(bool allowed);
  void give_back_recalled();
  void refuse_unexecuted();
  void report_wait();
  bool may_answer_ahead();
  void open_ahead();
  bool has_news();
  void relay();
  std::string take_replies(size_t max_bytes);
  storage::Position reflected() const;

  Node& node_;
  const ClusterView& cluster_;
  ForwardingLinks& links_;
  const storage::Term term_;
  const storage::Position begun_at_;  // the end of the log when the stream began
  ReplyRecorder reply_recorder_;
  CallReport report_;
  std::deque<peer::Commands> waiting_;  // batches with commands not executed yet
  size_t waiting_offset_ = 0;           // of the next command in the first batch
  std::vector<std::string_view> arguments_;
  CommandNames command_names_;
  uint64_t publisher_ = 0;
  // The highest sequence number received, executed, and completely answered.
  uint64_t received_ = 0, executed_ = 0, answered_ = 0;
  uint64_t refused_ = 0;        // the first refused sequence number; 0: none
  uint64_t recalled_ = 0;       // to be given back once it has been tried; 0: none
  uint64_t reported_wait_ = 0;  // the newest command that was reported as waiting
  bool relays_long_reply_ = false;
  size_t reply_rest_ = 0;  // bytes left of a partly relayed reply
  std::string calls_;      // taken from report_, and relayed up to calls_sent_
  size_t calls_sent_ = 0;
  storage::Position ahead_;  // the follower holds the sendable replies for it; zeros: none
};

}  // namespace kvorum::server
