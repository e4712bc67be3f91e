// The forwarded commands of one client, oldest first. Keeps the replies in order: a command that
// needs no leader, such as MULTI or PING, "runs ahead" at once, and its reply is held here until
// the earlier commands are answered. Knows nothing of leaders and links. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>

#include "server/cluster/forwarding/command_pool.h"
#include "server/cluster/forwarding/forwarded_command.h"

namespace kvorum::server {

// For one client. Further input waits in its socket, as it would for a busy Redis.
inline constexpr size_t kMaxQueuedBytes = size_t{8} << 20;

class CommandQueue {
 public:
  using State = ForwardedCommand::State;
  using Commands = std::deque<std::unique_ptr<ForwardedCommand>>;

  // For range-based loops over the commands themselves.
  struct Iterator {
    Commands::iterator at;

    ForwardedCommand& operator*() const { return **at; }
    void operator++() { ++at; }
    bool operator==(const Iterator&) const = default;
  };

  // `all_bytes`: the total memory of all clients' queues, which this queue keeps up to date.
  CommandQueue(Node& node, Session& session, CommandPool& pool, size_t& all_bytes)
      : node_(node), session_(session), pool_(pool), all_bytes_(all_bytes) {}
  CommandQueue(const CommandQueue&) = delete;
  CommandQueue& operator=(const CommandQueue&) = delete;

  bool empty() const { return commands_.empty(); }
  size_t size() const { return session_.forwarding.commands; }  // cheaper than a deque's
  ForwardedCommand& operator[](size_t index) { return *commands_[index]; }
  ForwardedCommand& front() { return *commands_.front(); }
  bool front_is_answered() { return !empty() && front().state == State::kAnswered; }
  Iterator begin() { return {commands_.begin()}; }
  Iterator end() { return {commands_.end()}; }
  template <class Predicate>
  bool any_from(size_t first, const Predicate& holds) const {
    for (size_t i = first; i < size(); ++i) {
      if (holds(*commands_[i])) return true;
    }
    return false;
  }
  // The number of commands in State::kWaiting and in State::kSent.
  size_t waiting() const { return waiting_; }
  size_t sent() const { return sent_; }
  size_t first_waiting() const;  // size(): none

  // True if the session may start another command, forwarded or local.
  bool has_room() const;
  void add(std::unique_ptr<ForwardedCommand> added);
  // Adds a command of this node's making before all others. REQUIRES: none of them is sent.
  void add_first(std::unique_ptr<ForwardedCommand> added);
  // Moves the reply just written from the session's output to after the newest forwarded command.
  void hold_reply();
  void hold_push(ForwardedCommand& after, std::string_view bytes);
  void release_pushes(ForwardedCommand& command);
  // Call before MONITOR shows this forwarded command: first shows the local commands that precede
  // it. Also restores the client's spelling of an EXEC in `words`, which the leader does not know.
  void prepare_line(uint64_t stream, uint64_t sequence, std::string& words);
  bool database_pending() const { return database_pending_; }
  // Call when a SELECT runs ahead: it overrides a SELECT inside a pending transaction.
  void database_selected() { database_pending_ = false; }

  void set_state(ForwardedCommand& command, State state);
  // From now on the client is listed as blocked while this is its oldest command. REQUIRES: it
  // waits_for_key().
  void confirm_wait(ForwardedCommand& command);
  void answer(ForwardedCommand& command, std::string_view reply);
  // Adds the command to the statistics. For replies that come without the leader's CallReport.
  void count(const ForwardedCommand& command);
  // Gives the client the oldest reply, and those held behind it. REQUIRES: it is answered; no
  // command is running.
  void deliver_front();
  // A faster deliver_front() for the `count` oldest commands. REQUIRES: each is only_answer().
  void deliver_answers(size_t count);
  // Drops all commands without answering them.
  void clear();

 private:
  void count_added(ForwardedCommand& command);
  void write_reply(ForwardedCommand& command);
  void count_own_receivers(ForwardedCommand& command);
  void pass_database_on(const ForwardedCommand& command);
  void pop();
  void oldest_changed();
  void show_oldest();
  void show_lines(ForwardedCommand& command);
  void show(const Command* command);

  Node& node_;
  Session& session_;
  CommandPool& pool_;
  size_t& all_bytes_;
  Commands commands_;
  size_t waiting_ = 0, sent_ = 0;
  bool database_pending_ = false;  // the session's database depends on an EXEC in here
};

}  // namespace kvorum::server
