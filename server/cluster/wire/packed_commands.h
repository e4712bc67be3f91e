// The wire encoding of forwarded commands, many in one message (peer::Commands). The leader
// executes them in place, so a forwarded pipeline costs it little more than a local one.
// docs/internals/replication.md has the format. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "resp/parser.h"
#include "resp/reply_writer.h"
#include "server/engine/options/command_names.h"
#include "server/engine/session/login.h"
#include "server/engine/stats/call_report.h"

namespace kvorum::server::peer {

// The client state that the leader needs. Sent with the first command, and after each change.
struct ClientDescription {
  std::string address, name;
  uint64_t publisher = 0;  // MessageId::publisher
  CallReport::Wanted wanted;
  bool no_touch = false, no_evict = false;
  CommandNames command_names = {};  // for its scripts
  RemoteLogin login = {};
  uint16_t databases = 0;  // that its node has
};
[[nodiscard]] std::string pack_description(const ClientDescription& description);
[[nodiscard]] bool unpack_description(std::string_view bytes, ClientDescription& description);

// The client's settings when it sent a command.
struct CommandSettings {
  uint16_t database = 0;
  resp::Protocol protocol = resp::Protocol::kResp2;
  uint16_t write_quorum = 0;  // replication::WriteQuorum::setting()
  bool rolls_back = false;
  bool transaction = false;  // the words are what MULTI has queued, and EXEC is to run them
  bool own_quorum = false;   // the client has chosen write_quorum
};

// The views point into the message, or into the sender's memory.
struct PackedCommand {
  CommandSettings settings;
  bool keeps_database = false;  // runs in the database that the previous command left selected
  bool records_reply = false;
  bool after_lost_write = false;   // the client's last write before this stream is, or may be, lost
  bool watch_returns_lsn = false;  // WATCH is to answer with an lsn
  bool returns_last_ids = false;   // see ForwardedCommand::needs_last_ids
  bool counted = false, reports_keys = false;  // see CallReport::command_begins
  uint64_t waited_us = 0;
  uint64_t serial = 0;           // MessageId::serial; 0: its messages have no id
  std::string_view description;  // empty: unchanged
  std::string_view script;       // a body to cache first, for EVALSHA
  std::string_view attachment;   // see ProxyState and SentScripts
  std::string_view words;        // one command, or any number in a transaction
};
void append_command(const PackedCommand& command, std::string& out);
// Decodes and removes one command from the front of `bytes`. False if it is malformed.
[[nodiscard]] bool take_command(std::string_view& bytes, PackedCommand& command);
// How many commands there are; 0 if anything is malformed, their words included.
[[nodiscard]] size_t count_commands(std::string_view bytes);

// A guess at the keys of the next commands, for prefetching.
struct KeysAhead {
  size_t commands = 0;    // that were looked at
  size_t keys = 0;        // that were found
  uint16_t database = 0;  // of all of them
};
// Fills `keys` with the first argument after each command's name, if that is short. It looks
// inside transactions, too.
// REQUIRES: count_commands(bytes) > 0.
[[nodiscard]] KeysAhead look_ahead(std::string_view bytes, std::span<std::string_view> keys);

// --- Words: a command's name and arguments.
using Words = std::vector<std::vector<std::string>>;
void append_words(resp::Arguments arguments, std::string& out);
void append_words(const std::vector<std::string>& arguments, std::string& out);
[[nodiscard]] std::string pack_words(const Words& commands);
// One command from the front of `words`. False: there is none, or it is malformed.
[[nodiscard]] bool take_words(std::string_view& words, std::vector<std::string_view>& arguments);
[[nodiscard]] Words unpack_words(std::string_view words);

}  // namespace kvorum::server::peer
