// The forwarded commands of one client, oldest first, and the order of its replies. Commands that
// need no leader, such as MULTI and PING, run at once, and their replies wait here behind the
// forwarded ones. The queue knows nothing of leaders and links. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>

#include "server/cluster/forwarding/command_pool.h"
#include "server/cluster/forwarding/forwarded_command.h"

namespace kvorum::server {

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

  // `all_bytes`: what the queues of all clients take; each adds its own.
  CommandQueue(Node& node, Session& session, CommandPool& pool, size_t& all_bytes)
      : node_(node), session_(session), pool_(pool), all_bytes_(all_bytes) {}
  CommandQueue(const CommandQueue&) = delete;
  CommandQueue& operator=(const CommandQueue&) = delete;

  bool empty() const { return commands_.empty(); }
  size_t size() const { return session_.forwarding.commands; }  // cheaper than a deque's
  ForwardedCommand& operator[](size_t index) { return *commands_[index]; }
  ForwardedCommand& front() { return *commands_.front(); }
  Iterator begin() { return {commands_.begin()}; }
  Iterator end() { return {commands_.end()}; }
  template <class Predicate>
  bool any_from(size_t first, const Predicate& holds) const {
    for (size_t i = first; i < size(); ++i) {
      if (holds(*commands_[i])) return true;
    }
    return false;
  }
  // How many are in that state.
  size_t waiting() const { return waiting_; }
  size_t sent() const { return sent_; }
  size_t first_waiting() const;  // size(): none

  // The session may have another command, forwarded or running ahead.
  bool has_room() const;
  void add(std::unique_ptr<ForwardedCommand> added);
  // See ClusterInterface.
  void hold_reply();
  void hold_push(ForwardedCommand& after, std::string_view bytes);
  void release_pushes(ForwardedCommand& command);
  // MONITOR is about to show this command: first it shows those that ran ahead of earlier ones.
  // And an EXEC in `words` gets the client's spelling, which the leader does not know.
  void prepare_line(uint64_t stream, uint64_t sequence, std::string& words);
  // A SELECT runs ahead: later commands no longer depend on an EXEC that selects.
  void database_selected() { database_pending_ = false; }

  void set_state(ForwardedCommand& command, State state);
  void answer(ForwardedCommand& command, std::string_view reply);
  // For a reply that comes with no CallReport: enters the command into the statistics.
  void count(const ForwardedCommand& command);
  // Gives the client the oldest reply, and those held behind it. REQUIRES: it is answered; no
  // command is running.
  void deliver_front();
  // The same for the `count` oldest, at less cost. REQUIRES: each is only_answer().
  void deliver_answers(size_t count);
  // Drops all commands without answering them.
  void clear();

 private:
  void write_reply(ForwardedCommand& command);
  void finish_publish(ForwardedCommand& command);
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
